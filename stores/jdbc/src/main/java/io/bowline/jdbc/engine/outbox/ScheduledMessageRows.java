// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.Scheduled;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.outbox.engine.store.ScheduledSends;
import io.bowline.sequence.SequenceKey;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled messages of an outbox, in one transaction. Rows are locked by their primary key
 * only: through a second index, a cancellation and a move into the outbox would deadlock on MariaDB
 * and MySQL.
 */
public final class ScheduledMessageRows {
  private static final String INSERT =
      "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic, key_name,"
          + " message_id, message_size, message, due_at, scheduled_at)"
          + " values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, %s)";
  private static final String UPDATE_DUE_TIME =
      "update bowline_outbox_scheduled set due_at = ?, scheduled_at = %s where message_key = ?";
  static final String DELETE = "delete from bowline_outbox_scheduled where message_key = ?";
  private static final String SELECT_IDS =
      "select message_id from bowline_outbox_scheduled where message_key in (%s)";
  private static final String SELECT_DUE_TIME =
      "select due_at from bowline_outbox_scheduled where message_key = ?";

  /** Orders scheduled rows like their index. */
  static final String ORDER_BY_DUE_TIME = " order by outbox, due_at, id";

  static final String SELECT_EARLIEST_DUE =
      "select due_at, scheduled_at, %s from bowline_outbox_scheduled where outbox = ?"
          + ORDER_BY_DUE_TIME;
  private static final String LIST_SCHEDULED =
      "select message_id, topic, key_name, due_at from bowline_outbox_scheduled where outbox = ?"
          + ORDER_BY_DUE_TIME;
  private static final String SELECT_ROWS_TO_COUNT =
      "select 1 as one from bowline_outbox_scheduled where outbox = ?";

  private final Transaction transaction;
  private final String outboxName;

  public ScheduledMessageRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  private byte[] rowKey(String messageId) {
    return RowKey.of(outboxName, messageId);
  }

  /**
   * Schedules at least one message that has an id, and returns the ids.
   *
   * @param source the source of the key numbers; null for none. The counter of the key is created
   *     now, since the relay that moves the due message into the outbox can lock only an existing
   *     one without waiting
   * @throws IllegalArgumentException if a message with this id is scheduled
   */
  public List<String> schedule(List<Message> messages, long dueAtMillis, @Nullable String source)
      throws SQLException {
    List<String> ids = messages.stream().map(message -> message.id().orElseThrow()).toList();
    if (ids.size() > 1) {
      requireUnusedIds(ids);
    }
    if (source != null) {
      KeySequenceRows.createMissingCounters(
          transaction,
          source,
          messages.stream()
              .flatMap(one -> one.key().map(key -> new SequenceKey(one.topic(), key)).stream())
              .toList());
    }
    String insert =
        transaction.withoutSnapshotCheck(INSERT.formatted(transaction.dialect().nowMillisSql()));
    if (ids.size() > 1) {
      transaction.executeBatch(insert, messages, message -> toColumnValues(message, dueAtMillis));
    } else if (!transaction.insertIfAbsent(
        insert, toColumnValues(messages.getFirst(), dueAtMillis).toArray())) {
      throw ScheduledSends.idInUseError(outboxName, RowKey.truncateName(ids.getFirst()));
    }
    return ids;
  }

  /** Refuses a list before any of it is written. */
  private void requireUnusedIds(List<String> ids) throws SQLException {
    Set<String> seen = new HashSet<>();
    List<String> used = new ArrayList<>(ids.stream().filter(id -> !seen.add(id)).toList());
    used.addAll(
        SqlInClause.queryInParts(
            transaction,
            SELECT_IDS,
            row -> row.getString(1),
            ids.stream().map(this::rowKey).toList()));
    if (!used.isEmpty()) {
      throw ScheduledSends.idInUseError(outboxName, RowKey.truncateName(used.getFirst()));
    }
  }

  private List<?> toColumnValues(Message message, long dueAtMillis) {
    String id = message.id().orElseThrow();
    byte[] encoded = OutboxCodec.encode(message);
    return List.of(
        rowKey(id),
        outboxName,
        OutboxMessages.lane(message),
        OutboxMessages.keyDigest(message),
        RowKey.truncateName(message.topic()),
        RowKey.truncateName(message.key().orElse("")),
        RowKey.truncateName(id),
        encoded.length,
        encoded,
        dueAtMillis);
  }

  public boolean reschedule(String messageId, long dueAtMillis) throws SQLException {
    // Some drivers do not count rows whose values did not change.
    return transaction.update(
                transaction.withoutSnapshotCheck(
                    UPDATE_DUE_TIME.formatted(transaction.dialect().nowMillisSql())),
                dueAtMillis,
                rowKey(messageId))
            > 0
        || transaction
            .queryFirst(
                transaction.withoutSnapshotCheck(SELECT_DUE_TIME + " for update"),
                row -> row.getLong(1),
                rowKey(messageId))
            .equals(Optional.of(dueAtMillis));
  }

  public boolean cancel(String messageId) throws SQLException {
    return transaction.update(transaction.withoutSnapshotCheck(DELETE), rowKey(messageId)) > 0;
  }

  public Optional<Instant> findDueTime(String messageId) throws SQLException {
    return transaction.queryFirst(
        SELECT_DUE_TIME, row -> Instant.ofEpochMilli(row.getLong(1)), rowKey(messageId));
  }

  public List<Scheduled> listEarliestDue(int maxMessages) throws SQLException {
    return transaction.queryWithLimit(
        LIST_SCHEDULED, ScheduledMessageRows::readScheduled, outboxName, maxMessages);
  }

  private static Scheduled readScheduled(ResultSet row) throws SQLException {
    return new Scheduled(
        row.getString(1), row.getString(2), row.getString(3), Instant.ofEpochMilli(row.getLong(4)));
  }

  long countUpTo(long maxCount) throws SQLException {
    return transaction.countWithLimit(SELECT_ROWS_TO_COUNT, outboxName, maxCount);
  }

  public Duration readOverdueTime() throws SQLException {
    transaction.forceIndexes();
    String first =
        transaction
            .dialect()
            .withLimit(SELECT_EARLIEST_DUE.formatted(transaction.dialect().nowMillisSql()), "1");
    return transaction
        .queryFirst(first, ScheduledMessageRows::toOverdueTime, outboxName)
        .orElse(Duration.ZERO);
  }

  private static Duration toOverdueTime(ResultSet row) throws SQLException {
    long due = row.getLong(1);
    long now = row.getLong(3);
    return due < now
        ? Duration.ofMillis(Math.max(1, now - Math.max(due, row.getLong(2))))
        : Duration.ZERO;
  }
}
