// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts attempts in the table {@code bowline_attempt} ({@link JdbcSchema}). Counts that were not
 * changed for {@link #KEPT} are deleted during other calls, {@value #DROPPED_AT_ONCE} at a time.
 * Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if its {@link
 * JdbcStoreException#unknown()} is true, an attempt may have been counted that did not begin. If
 * the table is missing, an IllegalStateException names the statements to run. A statement may take
 * 5 s.
 */
public final class JdbcAttemptStore implements AttemptStore {
  /** How long a count is kept after its last change: 7 days. */
  public static final Duration KEPT = Duration.ofDays(7);

  /** The most counts that are deleted in one transaction: 100. */
  public static final int DROPPED_AT_ONCE = 100;

  /** One in this many calls deletes old counts. */
  private static final int CALLS_PER_DROP = 256;

  private static final Logger log = LoggerFactory.getLogger(JdbcAttemptStore.class);
  private static final String TABLE = "bowline_attempt";

  private static final String COUNT =
      "update "
          + TABLE
          + " set attempts = attempts + 1, touched_at = "
          + Dialect.NOW
          + " where message_key = ?";
  private static final String FIRST =
      "insert into "
          + TABLE
          + " (message_key, topic, group_name, message_id, attempts, touched_at)"
          + " values (?, ?, ?, ?, 1, "
          + Dialect.NOW
          + ")";
  private static final String COUNTED = "select attempts from " + TABLE + " where message_key = ?";
  private static final String FORGIVE =
      "update " + TABLE + " set attempts = attempts - 1 where message_key = ? and attempts > 0";
  private static final String CLEAR = "delete from " + TABLE + " where message_key = ?";
  private static final String CLOCK = "select " + Dialect.NOW;
  private static final String OLD =
      "select message_key from " + TABLE + " where touched_at < ? order by touched_at";
  private static final String DROP =
      "delete from " + TABLE + " where message_key = ? and touched_at < ?";

  private final Transactions transactions;

  private JdbcAttemptStore(DataSource database) {
    String columns = "message_key, topic, group_name, message_id, attempts, touched_at";
    transactions = new Transactions(database, new Table(TABLE, columns));
  }

  /** A store in this database, which is not used before the first call. */
  public static JdbcAttemptStore in(DataSource database) {
    return new JdbcAttemptStore(database);
  }

  private static byte[] key(AttemptKey message) {
    return RowKey.of(message.topic(), message.group(), message.messageId());
  }

  @Override
  public List<Integer> begin(List<AttemptKey> messages) {
    List<byte[]> keys = messages.stream().map(JdbcAttemptStore::key).toList();
    List<Integer> order = RowKey.ascending(keys);
    List<Integer> counts =
        transactions.run(
            "Counting attempts at " + messages.size() + " messages",
            transaction -> {
              Integer[] counted = new Integer[messages.size()];
              for (int at : order) {
                counted[at] = count(transaction, messages.get(at), keys.get(at));
              }
              return List.of(counted);
            });
    if (ThreadLocalRandom.current().nextInt(CALLS_PER_DROP) == 0) {
      dropOnTheWay();
    }
    return counts;
  }

  /** If another transaction inserts it at the same time, this one is repeated. */
  private static int count(Transaction transaction, AttemptKey message, byte[] key)
      throws SQLException {
    try (PreparedStatement update = transaction.prepare(COUNT)) {
      update.setBytes(1, key);
      if (update.executeUpdate() > 0) {
        return counted(transaction, key);
      }
    }
    try (PreparedStatement insert = transaction.prepare(FIRST)) {
      insert.setBytes(1, key);
      insert.setString(2, RowKey.shown(message.topic()));
      insert.setString(3, RowKey.shown(message.group()));
      insert.setString(4, RowKey.shown(message.messageId()));
      insert.executeUpdate();
      return 1;
    }
  }

  private static int counted(Transaction transaction, byte[] key) throws SQLException {
    try (PreparedStatement select = transaction.prepare(COUNTED)) {
      select.setBytes(1, key);
      try (ResultSet row = select.executeQuery()) {
        return row.next() ? row.getInt(1) : 1;
      }
    }
  }

  @Override
  public void forgive(List<AttemptKey> messages) {
    change("Uncounting attempts at ", FORGIVE, messages);
  }

  @Override
  public void clear(List<AttemptKey> messages) {
    change("Clearing attempts at ", CLEAR, messages);
  }

  private void change(String what, String sql, List<AttemptKey> messages) {
    List<byte[]> keys = messages.stream().map(JdbcAttemptStore::key).toList();
    transactions.run(
        what + messages.size() + " messages",
        transaction -> {
          try (PreparedStatement change = transaction.prepare(sql)) {
            for (int at : RowKey.ascending(keys)) {
              change.setBytes(1, keys.get(at));
              change.addBatch();
            }
            return change.executeBatch().length;
          }
        });
  }

  private void dropOnTheWay() {
    try {
      dropOnce(KEPT);
    } catch (JdbcStoreException later) {
      log.debug("Old counts of attempts could not be deleted; they are deleted later", later);
    }
  }

  /**
   * Deletes all counts that were not changed for this long by the database's clock, {@value
   * #DROPPED_AT_ONCE} in a transaction, and returns their number. Not necessary, since other calls
   * delete old counts too; use it to do so at a quiet time.
   *
   * @param untouched longer than a message may wait for its next delivery
   */
  public int drop(Duration untouched) {
    int all = 0;
    while (true) {
      int dropped = dropOnce(untouched);
      all += dropped;
      if (dropped < DROPPED_AT_ONCE) {
        return all;
      }
    }
  }

  private int dropOnce(Duration untouched) {
    return transactions.run(
        "Deleting old counts of attempts",
        transaction -> {
          Timestamp before = Timestamp.from(now(transaction).toInstant().minus(untouched));
          List<byte[]> old = old(transaction, before);
          try (PreparedStatement drop = transaction.prepare(DROP)) {
            for (byte[] key : old) {
              drop.setBytes(1, key);
              drop.setTimestamp(2, before);
              drop.addBatch();
            }
            drop.executeBatch();
          }
          return old.size();
        });
  }

  private static Timestamp now(Transaction transaction) throws SQLException {
    try (PreparedStatement select = transaction.prepare(CLOCK);
        ResultSet row = select.executeQuery()) {
      row.next();
      return row.getTimestamp(1);
    }
  }

  private static List<byte[]> old(Transaction transaction, Timestamp before) throws SQLException {
    List<byte[]> old = new ArrayList<>();
    try (PreparedStatement select = transaction.prepare(transaction.dialect().limit(OLD))) {
      select.setTimestamp(1, before);
      select.setInt(2, DROPPED_AT_ONCE);
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          old.add(row.getBytes(1));
        }
      }
    }
    return old;
  }
}
