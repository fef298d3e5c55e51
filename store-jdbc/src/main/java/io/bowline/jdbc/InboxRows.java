// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.JdbcSchema.Table;
import io.bowline.jdbc.TransactionCheck.Evidence;
import io.bowline.message.Received;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** The rows of one group's inbox in table {@code bowline_inbox}, one for each processed message. */
final class InboxRows implements InboxRun.Claim {
  static final String NAME = "bowline_inbox";
  static final Table TABLE =
      new Table(NAME, "message_key, group_key, topic, group_name, message_id, done_at");

  private static final String OLD =
      "select message_key from " + NAME + " where group_key = ? and done_at < ? order by done_at";
  private static final String ONE = "select 1 from " + NAME + " where message_key = ?";
  private static final String DELETE = "delete from " + NAME + " where message_key = ?";

  private final String group;
  private final byte[] groupKey;
  private final String idleMillis;

  /**
   * @param timeout how long a transaction may be idle, where the database can limit that
   */
  InboxRows(String group, Duration timeout) {
    this.group = group;
    this.groupKey = RowKey.of(group);
    this.idleMillis = Long.toString(timeout.toMillis());
  }

  /**
   * Inserts a row for each message that has none. If another transaction is processing a message,
   * this waits: if it commits, the message is processed, and if it rolls back, it is not.
   *
   * @return the messages that had no row, in their order
   */
  @Override
  public List<Received> take(Transaction transaction, List<Received> messages) throws SQLException {
    List<byte[]> keys = messages.stream().map(this::key).toList();
    boolean[] fresh = new boolean[keys.size()];
    try (PreparedStatement insert = transaction.prepare(sql(transaction.dialect()))) {
      for (int at : RowKey.ascending(keys)) {
        fresh[at] = insert(insert, transaction.dialect(), messages.get(at), keys.get(at));
      }
    }
    return IntStream.range(0, keys.size()).filter(at -> fresh[at]).mapToObj(messages::get).toList();
  }

  @Override
  public Optional<Evidence> evidence(Transaction transaction, List<Received> messages) {
    return Optional.of(() -> isHeld(transaction, messages));
  }

  private boolean isHeld(Transaction transaction, List<Received> messages) throws SQLException {
    try (PreparedStatement select = transaction.prepare(ONE)) {
      select.setBytes(1, key(messages.get(0)));
      try (ResultSet row = select.executeQuery()) {
        return row.next();
      }
    }
  }

  private byte[] key(Received message) {
    return RowKey.of(message.topic(), group, message.id());
  }

  /** Also limits how long the transaction may be idle: a paused process would keep its locks. */
  private static String sql(Dialect dialect) {
    String row = "?, ?, ?, ?, ?, " + dialect.millis();
    String rows =
        dialect
            .idleLimit()
            .map(limit -> "select " + row + " where " + limit)
            .orElse("values (" + row + ")");
    return dialect.unlessThere("insert into " + NAME + " (" + TABLE.columns() + ") " + rows);
  }

  private boolean insert(PreparedStatement insert, Dialect dialect, Received message, byte[] key)
      throws SQLException {
    insert.setBytes(1, key);
    insert.setBytes(2, groupKey);
    insert.setString(3, RowKey.shown(message.topic()));
    insert.setString(4, RowKey.shown(group));
    insert.setString(5, RowKey.shown(message.id()));
    if (dialect.idleLimit().isPresent()) {
      insert.setString(6, idleMillis);
    }
    try {
      return insert.executeUpdate() > 0;
    } catch (SQLException failure) {
      if (dialect.isDuplicate(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /**
   * Deletes rows that are older than this by the database's clock, the oldest first, and returns
   * their number.
   */
  int delete(Transaction transaction, Duration older, int most) throws SQLException {
    List<byte[]> old = old(transaction, older, most);
    try (PreparedStatement delete = transaction.prepare(DELETE)) {
      for (byte[] key : old) {
        delete.setBytes(1, key);
        delete.addBatch();
      }
      delete.executeBatch();
    }
    return old.size();
  }

  private List<byte[]> old(Transaction transaction, Duration older, int most) throws SQLException {
    List<byte[]> old = new ArrayList<>();
    try (PreparedStatement select = transaction.prepare(transaction.dialect().limit(OLD))) {
      select.setBytes(1, groupKey);
      select.setLong(2, transaction.now() - older.toMillis());
      select.setInt(3, most);
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          old.add(row.getBytes(1));
        }
      }
    }
    return old;
  }
}
