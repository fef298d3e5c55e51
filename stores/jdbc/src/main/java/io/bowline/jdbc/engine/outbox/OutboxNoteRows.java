// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.util.List;

/**
 * A few numbered notes about the kept messages of an outbox, in one transaction. They are rows of
 * {@code bowline_outbox_number} whose column {@code outbox} is empty, so they need no further table
 * or right, and no release takes them for lane numbers or purges them.
 */
final class OutboxNoteRows {
  private static final String SELECT =
      "select lane_number, message_id, recorded from bowline_outbox_number where chain_key = ?"
          + " order by lane_number";
  private static final String INSERT =
      "insert into bowline_outbox_number (chain_key, lane_number, outbox, message_id, recorded)"
          + " values (?, ?, '', '0', ?)";
  private static final String RAISE_TIME =
      "update bowline_outbox_number set recorded = greatest(recorded, ?) where chain_key = ?"
          + " and lane_number = ?";
  private static final String DELETE =
      "delete from bowline_outbox_number where chain_key = ? and lane_number = ?";

  private final Transaction transaction;
  private final byte[] key;

  /**
   * @param time milliseconds since 1970
   */
  record Note(long number, long value, long time) {}

  OutboxNoteRows(Transaction transaction, String kind, String outboxName) {
    this.transaction = transaction;
    this.key = RowKey.of(kind, outboxName);
  }

  /** In the order of their numbers. */
  List<Note> readAll() throws SQLException {
    transaction.forceIndexes();
    return transaction.queryList(
        SELECT,
        row -> new Note(row.getLong(1), Long.parseLong(row.getString(2)), row.getLong(3)),
        (Object) key);
  }

  void write(List<Note> notes) throws SQLException {
    String upsert =
        transaction
            .dialect()
            .upsertSql(
                OutboxTables.SENT_LANE_NUMBERS.name(),
                List.of("chain_key", "lane_number"),
                List.of("outbox", "message_id", "recorded"));
    transaction.executeBatch(
        upsert, notes, one -> List.of(key, one.number, "", Long.toString(one.value), one.time));
  }

  /** Creates a note, or raises its time if that is earlier. */
  void raiseTime(long number, long time) throws SQLException {
    if (transaction.update(RAISE_TIME, time, key, number) == 0
        && !transaction.insertIfAbsent(INSERT, key, number, time)) {
      transaction.update(RAISE_TIME, time, key, number);
    }
  }

  void delete(List<Note> notes) throws SQLException {
    transaction.executeBatch(DELETE, notes, one -> List.of(key, one.number));
  }
}
