// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.outbox.OutboxRowInserter;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Unnumbered rows on MariaDB, MySQL and H2, which are read, deleted and inserted again. */
final class RowsNumberedByCopy implements UnnumberedRows {
  static final String DELETE = "delete from bowline_outbox where id = ?";

  /** How many bytes of bodies a step may read: 4 MiB, or one message. */
  private static final int MAX_BYTES_PER_STEP = 4 << 20;

  private final String outboxName;
  private final KeyCounters counters;
  private final List<Row> rows = new ArrayList<>();

  /** What the commit needs of an appended row. It is small, since a job may append very many. */
  private static final class Row {
    private final long id;
    private final SequenceKey key;
    private final int messageIdHash;
    private final int bodyBytes;
    private boolean numbered;

    Row(long id, Message message) {
      this.id = id;
      key = UnnumberedRows.keyOf(message);
      messageIdHash = message.id().orElseThrow().hashCode();
      bodyBytes = message.body().length;
    }

    boolean mayHold(String messageId) {
      return messageId.hashCode() == messageIdHash;
    }
  }

  RowsNumberedByCopy(String outboxName, KeyCounters counters) {
    this.outboxName = outboxName;
    this.counters = counters;
  }

  /**
   * Its statements can match no row, so they lock nothing and start no snapshot. They have no
   * parameters, because MySQL sees that only in constants, and would lock a gap.
   */
  @Override
  public Optional<String> findObstacleToMoving(
      Connection connection, Transaction transaction, Message sample) throws SQLException {
    try {
      transaction.update("delete from bowline_outbox where id = 0 and id < 0");
      transaction.execute(selectMessagesSql(transaction) + " where 1 = 0");
      return Optional.empty();
    } catch (SQLException failure) {
      if (SqlFailureClassifier.isAccessDenied(failure)) {
        return Optional.of("the account may not read or delete it");
      }
      if (SqlFailureClassifier.isMissingIndex(failure)) {
        return Optional.of("it is a view, or has no primary key");
      }
      throw failure;
    }
  }

  @Override
  public boolean tryInsert(Transaction transaction, List<Message> messages) throws SQLException {
    List<Row> inserted = new ArrayList<>(messages.size());
    new OutboxRowInserter(transaction, outboxName)
        .insertUnnumbered(
            messages,
            "",
            row -> inserted.add(new Row(row.getLong(1), messages.get(inserted.size()))));
    return inserted.size() == messages.size() && rows.addAll(inserted);
  }

  @Override
  public void number(Transaction transaction) throws SQLException {
    boolean fitsOneStep =
        rows.size() <= MAX_ROWS_PER_STEP
            && rows.stream().mapToLong(row -> row.bodyBytes).sum() <= MAX_BYTES_PER_STEP;
    List<Row> ordered = // a step sorts its own counters
        fitsOneStep
            ? rows
            : KeySequenceRows.sortInLockOrder(counters.source(), rows, row -> row.key);
    List<Row> step = new ArrayList<>();
    long bytes = 0;
    for (Row row : ordered) {
      if (step.size() == MAX_ROWS_PER_STEP
          || (!step.isEmpty() && bytes + row.bodyBytes > MAX_BYTES_PER_STEP)) {
        copyWithNumbers(transaction, step);
        step.clear();
        bytes = 0;
      }
      step.add(row);
      bytes += row.bodyBytes;
    }
    copyWithNumbers(transaction, step);
  }

  /** Deletes only what it has read, since InnoDB would lock the gap of a missing row. */
  private void copyWithNumbers(Transaction transaction, List<Row> step) throws SQLException {
    Map<Row, Message> messages = readMessages(transaction, step);
    List<Row> found = List.copyOf(messages.keySet());
    int[] deleted =
        transaction.executeBatch(
            transaction.withoutSnapshotCheck(DELETE), found, row -> List.of(row.id));
    // The snapshot may still show a row that other code has committed, and a relay has adopted.
    IntStream.range(0, found.size())
        .filter(at -> deleted[at] == 0)
        .forEach(at -> messages.remove(found.get(at)));
    new OutboxRowInserter(transaction, outboxName).append(List.copyOf(messages.values()), counters);
    messages.keySet().forEach(row -> row.numbered = true);
  }

  /** Takes no query once the row is numbered. */
  @Override
  public boolean hasRow(Transaction transaction, String messageId) throws SQLException {
    for (Row row : rows) {
      if (row.mayHold(messageId)
          && (row.numbered || !readMessages(transaction, List.of(row)).isEmpty())) {
        return true;
      }
    }
    return false;
  }

  private static String selectMessagesSql(Transaction transaction) {
    return "select id, message from " + transaction.dialect().withPrimaryKeyHint("bowline_outbox");
  }

  /** Reads the messages of those rows that exist, in the order of the list. */
  private static Map<Row, Message> readMessages(Transaction transaction, List<Row> wanted)
      throws SQLException {
    Map<Long, byte[]> storedById = new HashMap<>();
    SqlInClause.queryInParts(
            transaction,
            selectMessagesSql(transaction) + " where id in (%s)",
            row -> Map.entry(row.getLong(1), row.getBytes(2)),
            wanted.stream().map(row -> row.id).toList())
        .forEach(stored -> storedById.put(stored.getKey(), stored.getValue()));
    Map<Row, Message> messages = new LinkedHashMap<>();
    for (Row row : wanted) {
      // After a USE statement, the id may be that of another database's row.
      Optional.ofNullable(storedById.get(row.id))
          .map(OutboxCodec::decode)
          .filter(message -> row.mayHold(message.id().orElseThrow()))
          .ifPresent(message -> messages.put(row, message));
    }
    return messages;
  }

  @Override
  public List<SequenceKey> keys() {
    return rows.stream().map(row -> row.key).toList();
  }
}
