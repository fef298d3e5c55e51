// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.outbox.OutboxNoteRows.Note;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Purges the kept messages of an outbox, and lets the oldest expire early if all exceed a size.
 *
 * <p>The size that a database reports does not fall when rows are deleted, and a sum over the table
 * is slow. So each message is measured once, and marks record how many bytes had been sent up to a
 * time. All relays share these marks, and a restart reads no message again.
 */
public final class KeptSizeLimit implements PurgeScheduler.PurgeTask {
  /** What a message takes beyond its own bytes: other columns, its lane number, and indexes. */
  private static final int OVERHEAD_BYTES = 800;

  /** The part of that which stands in the message's own row. */
  private static final int OTHER_COLUMNS_BYTES = 150;

  /** Marks are about this fraction of the limit apart. */
  private static final int MARKS_PER_LIMIT = 64;

  /** This many of those parts stay free for the messages that are sent until the next pass. */
  private static final int FREE_PARTS = 4;

  /** Younger messages are not measured yet, since others of their time may be uncommitted. */
  private static final Duration MIN_AGE = Duration.ofSeconds(10);

  private static final Note START = new Note(0, 0, -1);

  private static final String SELECT_SIZES =
      "select sent_at, octet_length(message) from %s where outbox = ? and sent_at > ?"
          + " and sent_at <= ? order by sent_at";

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final long bytesPerMark;
  private final List<ExpiredRowSweeper> sweepers;

  private record RowSize(long sentAt, long bytes) {}

  private record Progress(long expiredUpTo, boolean hasMore) {}

  /**
   * @param sweepers delete what has expired
   */
  public KeptSizeLimit(
      JdbcTransactionRunner transactions,
      String outboxName,
      long maxBytes,
      List<ExpiredRowSweeper> sweepers) {
    this.transactions = transactions;
    this.outboxName = outboxName;
    this.bytesPerMark = Math.max(1, maxBytes / MARKS_PER_LIMIT);
    this.sweepers = sweepers;
  }

  /** Measures a page of new messages, and deletes a page with each sweeper. */
  @Override
  public PurgeScheduler.StepResult runStep() {
    Progress progress =
        transactions.run("Measuring the kept messages of outbox " + outboxName, this::measurePage);
    sweepers.forEach(sweeper -> sweeper.expireUpTo(progress.expiredUpTo));
    boolean hasMore = progress.hasMore;
    int deleted = 0;
    Duration lag = Duration.ZERO;
    for (ExpiredRowSweeper sweeper : sweepers) {
      PurgeScheduler.StepResult step = sweeper.runStep();
      deleted += step.deletedRows();
      hasMore |= step.hasMore();
      lag = step.lag().compareTo(lag) > 0 ? step.lag() : lag;
    }
    return new PurgeScheduler.StepResult(deleted, hasMore, lag);
  }

  /** A mark's number is the count of bytes up to its time. Two relays compute the same counts. */
  private Progress measurePage(Transaction transaction) throws SQLException {
    OutboxNoteRows notes = new OutboxNoteRows(transaction, "kept bytes", outboxName);
    List<Note> stored = notes.readAll();
    List<Note> marks = new ArrayList<>(stored.isEmpty() ? List.of(START) : stored);
    long until = transaction.queryNowMillis() - MIN_AGE.toMillis();
    List<RowSize> page =
        readSizes(transaction, last(marks).time(), until, ExpiredRowSweeper.DEFAULT_PAGE_SIZE);
    boolean hasMore = page.size() == ExpiredRowSweeper.DEFAULT_PAGE_SIZE;
    if (hasMore) {
      // The page may end among the rows of one millisecond.
      long end = last(page).sentAt;
      page = new ArrayList<>(page.stream().filter(row -> row.sentAt < end).toList());
      page.addAll(readSizes(transaction, end - 1, end, Integer.MAX_VALUE));
    }
    page.forEach(row -> advance(marks, row));
    long excess = last(marks).number() - (MARKS_PER_LIMIT - FREE_PARTS) * bytesPerMark;
    marks.removeIf(mark -> mark.number() < excess);
    notes.delete(stored.stream().filter(mark -> !marks.contains(mark)).toList());
    notes.write(
        marks.stream().filter(mark -> !stored.contains(mark) && !mark.equals(START)).toList());
    return new Progress(excess > 0 ? marks.getFirst().time() : -1, hasMore);
  }

  /** Counts a row in the last mark, or in a new one if that is far enough from the one before. */
  private void advance(List<Note> marks, RowSize row) {
    Note end = last(marks);
    long before = marks.size() < 2 ? 0 : marks.get(marks.size() - 2).number();
    if (end.time() == row.sentAt || end.number() - before < bytesPerMark) {
      marks.removeLast();
    }
    marks.add(new Note(end.number() + row.bytes, 0, row.sentAt));
  }

  private List<RowSize> readSizes(Transaction transaction, long after, long until, int maxRows)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    String table =
        dialect.withIndexHint(OutboxTables.SENT_MESSAGES.name(), "bowline_outbox_sent_old");
    return transaction.queryWithLimit(
        SELECT_SIZES.formatted(table),
        row -> new RowSize(row.getLong(1), estimateStoredBytes(dialect, row.getLong(2))),
        outboxName,
        after,
        until,
        maxRows);
  }

  private static long estimateStoredBytes(Dialect dialect, long messageBytes) {
    return messageBytes
        + OVERHEAD_BYTES
        + dialect.unusedPageBytes(messageBytes + OTHER_COLUMNS_BYTES);
  }

  private static <T> T last(List<T> list) {
    return list.getLast();
  }
}
