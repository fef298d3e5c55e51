// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.sequence.SequenceKey;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves due messages into their outbox, in one transaction of a relay. A row lock serializes the
 * cancellation of a message and its release by any relay. A release never waits for a lock while it
 * holds one, so it cannot deadlock with a user's transaction.
 */
final class DueMessageMover {
  /** Selects rows that were due strictly before now, since a database may round its time up. */
  private static final String SELECT_DUE =
      "select message_key, id, due_at, line_key, message_size from bowline_outbox_scheduled"
          + " where outbox = ? and due_at < ?";

  static final String SELECT_DUE_AFTER =
      SELECT_DUE
          + " and due_at >= ? and (due_at > ? or id > ?)"
          + ScheduledMessageRows.ORDER_BY_DUE_TIME;
  private static final String LOCK_ROWS =
      "select id, due_at, message from bowline_outbox_scheduled where message_key in (%s)"
          + " for update skip locked";
  private static final String COPY_UNREADABLE_ROW_TO_OUTBOX =
      "insert into bowline_outbox (outbox, lane, line_key, key_number, topic, key_name, message_id,"
          + " message, appended_at) select outbox, lane, line_key, 0, topic, key_name, message_id,"
          + " message, %s from bowline_outbox_scheduled where message_key = ?";

  private final Transaction transaction;
  private final String outboxName;
  private final @Nullable String keySequenceSource;

  /**
   * @param keySequenceSource the source of the key numbers; null for none
   */
  DueMessageMover(Transaction transaction, String outboxName, @Nullable String keySequenceSource) {
    this.transaction = transaction;
    this.outboxName = outboxName;
    this.keySequenceSource = keySequenceSource;
  }

  /** The place of a scheduled row in the order in which due rows are moved into the outbox. */
  record DueOrderPosition(long dueMillis, long id) {
    static final DueOrderPosition START = new DueOrderPosition(Long.MIN_VALUE, 0);
  }

  /**
   * A row that was due when it was read.
   *
   * @param rowKey its primary key
   * @param keyDigest identifies the key of its message
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record DueRow(
      byte[] rowKey, DueOrderPosition dueOrderPosition, ByteBuffer keyDigest, int sizeBytes) {
    static DueRow fromRow(ResultSet row) throws SQLException {
      return new DueRow(
          row.getBytes(1),
          new DueOrderPosition(row.getLong(3), row.getLong(2)),
          ByteBuffer.wrap(row.getBytes(4)),
          row.getInt(5));
    }
  }

  /**
   * The result of moving due scheduled rows into the outbox.
   *
   * @param blockedRowsByKey the rows that stayed because the counters of their keys were locked or
   *     missing
   */
  record MoveResult(int movedCount, Map<SequenceKey, List<DueRow>> blockedRowsByKey) {}

  /**
   * A row that this transaction has locked.
   *
   * @param message null if it cannot be decoded
   */
  private record LockedDueRow(DueRow due, @Nullable Message message) {}

  /** The next due rows, without their messages. */
  List<DueRow> readAfter(DueOrderPosition lastReadPosition, int maxRows) throws SQLException {
    transaction.forceIndexes();
    return transaction.queryWithLimit(
        SELECT_DUE_AFTER,
        DueRow::fromRow,
        outboxName,
        transaction.queryNowMillis(),
        lastReadPosition.dueMillis,
        lastReadPosition.dueMillis,
        lastReadPosition.id,
        maxRows);
  }

  /**
   * The first due rows of all topics except the given ones. The query scans the due rows of the
   * given topics.
   */
  List<DueRow> readExceptTopics(List<String> topics, int maxRows) throws SQLException {
    List<Object> values = new ArrayList<>(List.of(outboxName, transaction.queryNowMillis()));
    values.addAll(topics);
    values.add(maxRows);
    String query =
        SELECT_DUE
            + " and topic <> ?".repeat(topics.size())
            + ScheduledMessageRows.ORDER_BY_DUE_TIME;
    return transaction.queryWithLimit(query, DueRow::fromRow, values.toArray());
  }

  /**
   * Moves the given scheduled rows into the outbox, except those that another transaction has
   * locked.
   */
  MoveResult moveUnlockedRowsToOutbox(List<DueRow> dueRows) throws SQLException {
    transaction.forceIndexes();
    // After a crash, a sent message must not be cancellable again.
    transaction.requireDurableCommit();
    return moveToOutbox(lockAvailableRows(dueRows));
  }

  /**
   * Waits for the lock on the counter of a key, and then moves these scheduled rows of the key into
   * the outbox.
   */
  MoveResult lockCounterAndMoveToOutbox(String counterSource, SequenceKey key, List<DueRow> dueRows)
      throws SQLException {
    transaction.forceIndexes();
    transaction.requireDurableCommit();
    KeySequenceRows.lockOrCreateCounter(transaction, counterSource, key);
    return moveToOutbox(lockAvailableRows(dueRows));
  }

  /**
   * Locks the rows that are unlocked and unchanged. Returns each key's rows up to the first that
   * cannot be locked, so that none overtakes another. An unreadable row is returned only as the
   * first and only row of its key.
   */
  private List<LockedDueRow> lockAvailableRows(List<DueRow> dueRows) throws SQLException {
    Map<DueOrderPosition, byte[]> free = new HashMap<>();
    SqlInClause.queryInParts(
            transaction,
            LOCK_ROWS,
            row -> Map.entry(new DueOrderPosition(row.getLong(2), row.getLong(1)), row.getBytes(3)),
            dueRows.stream().map(DueRow::rowKey).toList())
        .forEach(row -> free.put(row.getKey(), row.getValue()));
    List<LockedDueRow> locked = new ArrayList<>();
    Set<ByteBuffer> begun = new HashSet<>();
    Set<ByteBuffer> ended = new HashSet<>();
    for (DueRow one : dueRows) {
      byte[] encoded = ended.contains(one.keyDigest) ? null : free.get(one.dueOrderPosition);
      Message message = encoded == null ? null : decodeOrNull(encoded);
      boolean first = begun.add(one.keyDigest);
      if (message != null || (encoded != null && first)) {
        locked.add(new LockedDueRow(one, message));
      }
      if (message == null) {
        ended.add(one.keyDigest);
      }
    }
    return locked;
  }

  private static @Nullable Message decodeOrNull(byte[] encoded) {
    try {
      return OutboxCodec.decode(encoded);
    } catch (IllegalStateException | IllegalArgumentException _) {
      return null; // the row is copied unchanged, and the relay that reads it parks its key
    }
  }

  private MoveResult moveToOutbox(List<LockedDueRow> lockedRows) throws SQLException {
    Map<SequenceKey, List<DueRow>> busy = lockCountersAndReturnBlockedRows(lockedRows);
    Set<DueOrderPosition> staying = new HashSet<>();
    busy.values().forEach(rows -> rows.forEach(one -> staying.add(one.dueOrderPosition)));
    List<LockedDueRow> moved =
        lockedRows.stream().filter(one -> !staying.contains(one.due.dueOrderPosition)).toList();
    List<Message> messages = new ArrayList<>();
    for (LockedDueRow one : moved) {
      if (one.message == null) {
        transaction.update(
            COPY_UNREADABLE_ROW_TO_OUTBOX.formatted(transaction.dialect().nowMillisSql()),
            one.due.rowKey);
      } else {
        messages.add(one.message);
      }
    }
    new OutboxRowInserter(transaction, outboxName)
        .append(messages, KeyCounters.ofSequences(keySequenceSource));
    // Deleted one by one: for a list, MariaDB may scan the table and wait for other rows' locks.
    transaction.executeBatch(ScheduledMessageRows.DELETE, moved, one -> List.of(one.due.rowKey));
    return new MoveResult(moved.size(), busy);
  }

  /** Locks the key counters that are unlocked, and returns the rows of the other keys. */
  private Map<SequenceKey, List<DueRow>> lockCountersAndReturnBlockedRows(
      List<LockedDueRow> lockedRows) throws SQLException {
    Map<SequenceKey, List<DueRow>> byKey = new HashMap<>();
    if (keySequenceSource == null) {
      return byKey;
    }
    for (LockedDueRow one : lockedRows) {
      if (one.message != null && one.message.key().isPresent()) {
        SequenceKey key = new SequenceKey(one.message.topic(), one.message.key().orElseThrow());
        byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(one.due);
      }
    }
    byKey
        .keySet()
        .removeAll(KeySequenceRows.tryLockCounters(transaction, keySequenceSource, byKey.keySet()));
    return byKey;
  }
}
