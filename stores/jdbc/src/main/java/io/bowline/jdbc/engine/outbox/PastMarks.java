// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.PollStart;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;

/**
 * Lets polls find a message that is scheduled for a time before their {@linkplain PollStart start}.
 * Such a message gets a mark: a second row with its due time, under an outbox name that no relay
 * serves. A poll begins no later than the first mark. Only PostgreSQL needs them.
 */
final class PastMarks {
  private static final String INSERT =
      "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic, key_name,"
          + " message_id, message_size, message, due_at, scheduled_at)"
          + " values (?, ?, 0, ?, '', '', '', 0, '', ?, ?)";

  private static final String MARKS =
      " from bowline_outbox_scheduled where outbox = ?" + ScheduledRows.IN_ORDER;

  /** Part of the poll's own query, so that it sees a message and its mark together. */
  private static final String FROM =
      " and due_at >= least(?, (select due_at" + MARKS + " limit 1))";

  /** The limit exceeds that of a release, so that no backlog of marks can stay. */
  private static final String REMOVE =
      "delete from bowline_outbox_scheduled where message_key = any (array(select message_key from"
          + " (select message_key, line_key, due_at"
          + MARKS
          + " limit 1000 for update skip locked) mark where due_at is distinct from"
          + " (select due_at from bowline_outbox_scheduled where message_key = mark.line_key)))";

  private final Transaction transaction;
  private final String name;

  /** A condition on the due times that a query reads, and its parameters. */
  record Range(String condition, List<Object> values) {
    static final Range ALL = new Range("", List.of());
  }

  PastMarks(Transaction transaction, String outbox) {
    this.transaction = transaction;
    this.name = "past times " + HexFormat.of().formatHex(RowKey.of(outbox));
  }

  boolean areNeeded() {
    return transaction.dialect().horizon().isPresent();
  }

  /**
   * Marks a message if its time is too far in the past.
   *
   * @param written the database's time after the row was written
   */
  void add(byte[] row, long due, long written) throws SQLException {
    if (due < written - PollStart.MARGIN_MILLIS) {
      transaction.update(INSERT, RowKey.of(name, UUID.randomUUID()), name, row, due, written);
    }
  }

  /** The due times from this start on, or from the first mark. */
  Range from(long start) {
    return start == PollStart.BEGINNING ? Range.ALL : new Range(FROM, List.of(start, name));
  }

  /** Removes the first marks whose messages were released, cancelled or rescheduled. */
  void removeUnused() throws SQLException {
    if (areNeeded()) {
      transaction.update(REMOVE, name);
    }
  }
}
