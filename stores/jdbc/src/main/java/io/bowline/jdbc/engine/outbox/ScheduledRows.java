// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.ScheduledSends;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.Scheduled;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled messages of an outbox, in one transaction. Rows are locked by their primary key
 * only: through a second index, a cancellation and a release would deadlock on MariaDB and MySQL.
 */
public final class ScheduledRows {
  private static final String INSERT =
      "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic, key_name,"
          + " message_id, message_size, message, due_at, scheduled_at)"
          + " values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, %s)";
  private static final String MOVE =
      "update bowline_outbox_scheduled set due_at = ?, scheduled_at = %s where message_key = ?";
  static final String DELETE = "delete from bowline_outbox_scheduled where message_key = ?";
  private static final String DUE_AT =
      "select due_at from bowline_outbox_scheduled where message_key = ?";

  /** Orders scheduled rows like their index. */
  static final String IN_ORDER = " order by outbox, due_at, id";

  static final String FIRST =
      "select due_at, scheduled_at, %s from bowline_outbox_scheduled where outbox = ?" + IN_ORDER;
  private static final String LIST =
      "select message_id, topic, key_name, due_at from bowline_outbox_scheduled where outbox = ?"
          + IN_ORDER;
  private static final String ROWS =
      "select 1 as one from bowline_outbox_scheduled where outbox = ?";

  private final Transaction transaction;
  private final String outbox;

  public ScheduledRows(Transaction transaction, String outbox) {
    this.transaction = transaction;
    this.outbox = outbox;
  }

  private byte[] key(String id) {
    return RowKey.of(outbox, id);
  }

  /**
   * Schedules a message that has an id, and returns the id.
   *
   * @param source the source of the key numbers; null for none. The counter of the key is created
   *     now, since a release can lock only an existing one without waiting
   * @throws IllegalArgumentException if a message with this id is scheduled
   */
  public String schedule(Message message, long due, @Nullable String source) throws SQLException {
    String id = message.id().orElseThrow();
    if (source != null && message.key().isPresent()) {
      SequenceKey key = new SequenceKey(message.topic(), message.key().orElseThrow());
      KeySequenceRows.create(transaction, source, key);
    }
    byte[] encoded = OutboxCodec.encode(message);
    boolean inserted =
        transaction.insertIfAbsent(
            transaction.onLatestRows(INSERT.formatted(transaction.dialect().millis())),
            key(id),
            outbox,
            OutboxMessages.lane(message),
            OutboxMessages.keyDigest(message),
            RowKey.shown(message.topic()),
            RowKey.shown(message.key().orElse("")),
            RowKey.shown(id),
            encoded.length,
            encoded,
            due);
    if (!inserted) {
      throw ScheduledSends.idInUse(outbox, RowKey.shown(id));
    }
    return id;
  }

  public boolean reschedule(String id, long due) throws SQLException {
    // Some drivers do not count rows whose values did not change.
    return transaction.update(
                transaction.onLatestRows(MOVE.formatted(transaction.dialect().millis())),
                due,
                key(id))
            > 0
        || transaction
            .first(transaction.onLatestRows(DUE_AT + " for update"), row -> row.getLong(1), key(id))
            .equals(Optional.of(due));
  }

  public boolean cancel(String id) throws SQLException {
    return transaction.update(transaction.onLatestRows(DELETE), key(id)) > 0;
  }

  public Optional<Instant> dueAt(String id) throws SQLException {
    return transaction.first(DUE_AT, row -> Instant.ofEpochMilli(row.getLong(1)), key(id));
  }

  public List<Scheduled> first(int most) throws SQLException {
    return transaction.limit(LIST, ScheduledRows::scheduled, outbox, most);
  }

  private static Scheduled scheduled(ResultSet row) throws SQLException {
    return new Scheduled(
        row.getString(1), row.getString(2), row.getString(3), Instant.ofEpochMilli(row.getLong(4)));
  }

  long count(long most) throws SQLException {
    return transaction.count(ROWS, outbox, most);
  }

  Duration overdue() throws SQLException {
    transaction.useIndexes();
    String first =
        transaction.dialect().limit(FIRST.formatted(transaction.dialect().millis()), "1");
    return transaction.first(first, ScheduledRows::overdue, outbox).orElse(Duration.ZERO);
  }

  private static Duration overdue(ResultSet row) throws SQLException {
    long due = row.getLong(1);
    long now = row.getLong(3);
    return due < now
        ? Duration.ofMillis(Math.max(1, now - Math.max(due, row.getLong(2))))
        : Duration.ZERO;
  }
}
