// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Deletes the sequences of idle keys, for {@link JdbcOutbox#forgetKeys}, and idle counters that
 * only give order. An index by time would slow every append, so the table is read by its primary
 * key, which is a hash. Each relay begins at a random place, and reads so little in a pass that all
 * relays together read the table {@value #TABLE_SCANS_PER_IDLE_TIME} times within the idle time. So
 * a key costs the same in a table of any size.
 */
public final class IdleKeySequencePurge implements PurgeScheduler.PurgeTask {
  /** The longest time between two passes: 10 min. */
  private static final Duration MAX_PASS_INTERVAL = Duration.ofMinutes(10);

  /** After this time without a message, a counter that only gives order is deleted: 1 day. */
  private static final Duration ORDER_COUNTER_IDLE_TIME = Duration.ofDays(1);

  private static final int TABLE_SCANS_PER_IDLE_TIME = 10;
  static final String TABLE = "bowline_key_sequence";
  private static final byte[] START_OF_TABLE = {};
  private static final String COUNT_LIVE_RELAYS =
      "select count(*) from bowline_outbox_relay where outbox = ? and alive_until > ?";

  /** Finds parked keys, which keep their sequences: unparking may assign new numbers. */
  private static final String SELECT_PARKED_KEYS =
      "select line_key from bowline_outbox_parked where outbox = ? and line_key in (%s)";

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final KeyCounters counters;
  private final Map<String, Duration> maxIdleTimeByTopic;
  private final Duration shortestIdleTime;
  private final Duration passInterval;
  private byte[] lastReadKey = RowKey.of(UUID.randomUUID());

  /** The fraction of the primary key's hash range that the current pass has still to read. */
  private double tableFractionLeftInPass;

  private long passStartNanos;

  record KeySequenceRow(
      byte[] rowKey, String topic, String keyName, Duration idleTime, String source) {
    byte[] keyDigest() {
      return OutboxMessages.keyDigest(topic, keyName);
    }
  }

  /**
   * @param lastKey the last key that was read, or {@link #START_OF_TABLE} at the end of the table
   */
  private record PageResult(byte[] lastKey, int deletedCount) {}

  IdleKeySequencePurge(
      JdbcTransactionRunner transactions,
      String outboxName,
      KeyCounters counters,
      Map<String, Duration> maxIdleTimeByTopic) {
    this.transactions = transactions;
    this.outboxName = outboxName;
    this.counters = counters;
    this.maxIdleTimeByTopic = maxIdleTimeByTopic;
    this.shortestIdleTime =
        counters.numberRows()
            ? Collections.min(maxIdleTimeByTopic.values())
            : ORDER_COUNTER_IDLE_TIME;
    this.passInterval =
        shortestIdleTime.compareTo(MAX_PASS_INTERVAL) < 0 ? shortestIdleTime : MAX_PASS_INTERVAL;
  }

  /** Returns a purge that deletes the sequences of idle keys in the background. */
  public static PurgeScheduler startPurge(
      JdbcTransactionRunner transactions,
      String outbox,
      KeyCounters counters,
      Map<String, Duration> idleByTopic) {
    IdleKeySequencePurge keys =
        new IdleKeySequencePurge(transactions, outbox, counters, idleByTopic);
    return new PurgeScheduler().addTask(TABLE, keys).scheduleEvery(keys.passInterval).runAllEarly();
  }

  @Override
  public PurgeScheduler.StepResult runStep() {
    String what = "Deleting idle key sequences of outbox " + outboxName;
    if (tableFractionLeftInPass <= 0) {
      long relays =
          transactions.run(
              what, t -> t.queryLong(COUNT_LIVE_RELAYS, outboxName, t.queryNowMillis()));
      double perPass =
          TABLE_SCANS_PER_IDLE_TIME * toSeconds(passInterval) / toSeconds(shortestIdleTime);
      tableFractionLeftInPass = Math.min(1, perPass / Math.max(1, relays));
      passStartNanos = System.nanoTime();
    }
    PageResult page = transactions.run(what, this::purgePage);
    tableFractionLeftInPass -=
        (page.lastKey.length == 0 ? 1 : fractionOfHashesBefore(page.lastKey))
            - fractionOfHashesBefore(lastReadKey);
    lastReadKey = page.lastKey;
    Duration lag =
        Duration.ofNanos(tableFractionLeftInPass > 0 ? System.nanoTime() - passStartNanos : 0);
    return new PurgeScheduler.StepResult(page.deletedCount, tableFractionLeftInPass > 0, lag);
  }

  private static double toSeconds(Duration span) {
    return span.getSeconds() + span.getNano() / 1e9;
  }

  /** The fraction of all hashes that precede this one. */
  static double fractionOfHashesBefore(byte[] hash) {
    return hash.length == 0 ? 0 : Integer.toUnsignedLong(ByteBuffer.wrap(hash).getInt()) / 0x1p32;
  }

  static List<KeySequenceRow> readPage(Transaction transaction, byte[] afterKey, int rows)
      throws SQLException {
    transaction.forceIndexes();
    String next = selectSequencesSql(transaction.dialect(), "> ?");
    return transaction.queryWithLimit(next, IdleKeySequencePurge::readRow, afterKey, rows);
  }

  private PageResult purgePage(Transaction transaction) throws SQLException {
    List<KeySequenceRow> page =
        readPage(transaction, lastReadKey, ExpiredRowSweeper.DEFAULT_PAGE_SIZE);
    int deleted =
        deleteIfStillIdle(
            transaction, page.stream().filter(this::isIdle).map(KeySequenceRow::rowKey).toList());
    return new PageResult(
        page.size() == ExpiredRowSweeper.DEFAULT_PAGE_SIZE ? page.getLast().rowKey : START_OF_TABLE,
        deleted);
  }

  /** Deletes idle sequences after a locked reread, since an append may have used them meanwhile. */
  private int deleteIfStillIdle(Transaction transaction, List<byte[]> keys) throws SQLException {
    Dialect dialect = transaction.dialect();
    String lock = transaction.forUpdateSkipLocked(selectSequencesSql(dialect, "in (%s)"));
    List<KeySequenceRow> idle =
        SqlInClause.queryInParts(transaction, lock, IdleKeySequencePurge::readRow, keys).stream()
            .filter(this::isIdle)
            .toList();
    List<byte[]> keyDigests = idle.stream().map(KeySequenceRow::keyDigest).toList();
    Set<ByteBuffer> parked =
        Set.copyOf(
            SqlInClause.queryInParts(
                transaction,
                SELECT_PARKED_KEYS,
                row -> ByteBuffer.wrap(row.getBytes(1)),
                keyDigests,
                outboxName));
    List<byte[]> unparked =
        idle.stream()
            .filter(row -> !parked.contains(ByteBuffer.wrap(row.keyDigest())))
            .map(KeySequenceRow::rowKey)
            .toList();
    return dialect.deleteByKeys(
        transaction, TABLE, "sequence_key", unparked, "sequence_key is not null");
  }

  private static String selectSequencesSql(Dialect dialect, String keyCondition) {
    return "select sequence_key, topic, key_name, %s - %s, source from %s where sequence_key %s order by sequence_key"
        .formatted(dialect.nowMillisSql(), dialect.toMillisSql("drawn_at"), TABLE, keyCondition);
  }

  private static KeySequenceRow readRow(ResultSet row) throws SQLException {
    return new KeySequenceRow(
        row.getBytes(1),
        row.getString(2),
        row.getString(3),
        Duration.ofMillis(row.getLong(4)),
        row.getString(5));
  }

  /**
   * Whether a sequence is idle. False for other sources, and for a truncated key, which cannot be
   * checked for being parked.
   */
  private boolean isIdle(KeySequenceRow row) {
    if (!counters.numberRows()) {
      return row.source.equals(counters.source()) && row.idleTime.compareTo(shortestIdleTime) > 0;
    }
    Duration limit = maxIdleTimeByTopic.get(row.topic);
    return limit != null
        && row.idleTime.compareTo(limit) > 0
        && Arrays.equals(row.rowKey, RowKey.of(counters.source(), row.topic, row.keyName));
  }
}
