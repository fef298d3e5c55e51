// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.PurgeThread;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Deletes the sequences of idle keys, for {@link JdbcOutbox#forgetKeys}. The table has no index by
 * time, so it is read in parts by its primary key. For the thread of the purge.
 */
public final class IdleKeys {
  /** The longest pause between two passes through the table: 10 min. */
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(10);

  private static final byte[] START = {};
  private static final String NEXT =
      "select sequence_key, topic, key_name, last_number, %s - %s from bowline_key_sequence where"
          + " sequence_key > ? order by sequence_key";

  /**
   * Another number shows that the key was used meanwhile. The messages of a parked key get new
   * numbers when it is unparked.
   */
  private static final String DELETE =
      "delete from bowline_key_sequence where sequence_key = ? and last_number = ? and not exists"
          + " (select 1 from bowline_outbox_parked where outbox = ? and line_key = ?)";

  private final String outbox;
  private final String source;
  private final Map<String, Duration> idleByTopic;
  private byte[] position = START;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Row(byte[] key, long last, byte[] line) {}

  /**
   * Rows that were read together.
   *
   * @param last the primary key of the last one
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Part(int size, byte[] last, List<Row> idle) {}

  private IdleKeys(String outbox, String source, Map<String, Duration> idleByTopic) {
    this.outbox = outbox;
    this.source = source;
    this.idleByTopic = idleByTopic;
  }

  /** Deletes them in the background. */
  public static PurgeThread purging(
      Transactions transactions, String outbox, String source, Map<String, Duration> idleByTopic) {
    IdleKeys keys = new IdleKeys(outbox, source, idleByTopic);
    Duration shortest = Collections.min(idleByTopic.values());
    return new PurgeThread(
        "bowline-key-purge-" + outbox,
        "the key sequences of outbox " + outbox,
        () -> keys.next(transactions),
        shortest.compareTo(LONGEST_PAUSE) < 0 ? shortest : LONGEST_PAUSE);
  }

  /** Purges the next part, and returns how many rows it had. */
  private int next(Transactions transactions) {
    Part part = transactions.run("Reading key sequences of outbox " + outbox, this::read);
    if (!part.idle.isEmpty()) {
      transactions.run("Deleting key sequences of outbox " + outbox, t -> delete(t, part.idle));
    }
    position = part.size == PurgeThread.ROWS_AT_ONCE ? part.last : START;
    return part.size;
  }

  private Part read(Transaction transaction) throws SQLException {
    List<Row> idle = new ArrayList<>();
    byte[] last = START;
    int size = 0;
    Dialect dialect = transaction.dialect();
    String next = NEXT.formatted(dialect.millis(), dialect.toMillis("drawn_at"));
    try (PreparedStatement select = transaction.prepare(dialect.limit(next))) {
      select.setBytes(1, position);
      select.setInt(2, PurgeThread.ROWS_AT_ONCE);
      try (ResultSet row = select.executeQuery()) {
        for (; row.next(); size++) {
          last = row.getBytes(1);
          if (isIdle(row)) {
            byte[] line = OutboxTables.line(row.getString(2), row.getString(3));
            idle.add(new Row(last, row.getLong(4), line));
          }
        }
      }
    }
    return new Part(size, last, idle);
  }

  /** Keeps rows of other sources, and those with a truncated key, which may be parked. */
  private boolean isIdle(ResultSet row) throws SQLException {
    String topic = row.getString(2);
    Duration limit = idleByTopic.get(topic);
    Duration unused = Duration.ofMillis(row.getLong(5));
    return limit != null
        && unused.compareTo(limit) > 0
        && Arrays.equals(row.getBytes(1), RowKey.of(source, topic, row.getString(3)));
  }

  /** In the order of the primary key, as appends lock them. */
  private boolean delete(Transaction transaction, List<Row> idle) throws SQLException {
    transaction.batch(DELETE, idle, row -> List.of(row.key, row.last, outbox, row.line));
    return true;
  }
}
