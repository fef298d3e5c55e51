// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.Transaction;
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
final class DueRows {
  /** Selects rows that were due strictly before now, since a database may round its time up. */
  private static final String SELECT_DUE =
      "select message_key, id, due_at, line_key, message_size from bowline_outbox_scheduled"
          + " where outbox = ? and due_at < ?";

  static final String SELECT_DUE_AFTER =
      SELECT_DUE + " and due_at >= ? and (due_at > ? or id > ?)" + ScheduledRows.ORDER_BY_DUE_TIME;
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
  DueRows(Transaction transaction, String outboxName, @Nullable String keySequenceSource) {
    this.transaction = transaction;
    this.outboxName = outboxName;
    this.keySequenceSource = keySequenceSource;
  }

  /** The place of a scheduled row in the order in which due rows are moved into the outbox. */
  record Position(long dueMillis, long id) {
    static final Position START = new Position(Long.MIN_VALUE, 0);
  }

  /**
   * A row that was due when it was read.
   *
   * @param rowKey its primary key
   * @param keyDigest identifies the key of its message
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Due(byte[] rowKey, Position releaseOrderPosition, ByteBuffer keyDigest, int sizeBytes) {
    static Due fromRow(ResultSet row) throws SQLException {
      return new Due(
          row.getBytes(1),
          new Position(row.getLong(3), row.getLong(2)),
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
  record Released(int releasedCount, Map<SequenceKey, List<Due>> blockedRowsByKey) {}

  /**
   * A row that this transaction has locked.
   *
   * @param message null if it cannot be decoded
   */
  private record Locked(Due due, @Nullable Message message) {}

  /** The next due rows, without their messages. */
  List<Due> readAfter(Position lastReadPosition, int maxRows) throws SQLException {
    transaction.forceIndexes();
    return transaction.queryWithLimit(
        SELECT_DUE_AFTER,
        Due::fromRow,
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
  List<Due> readExceptTopics(List<String> topics, int maxRows) throws SQLException {
    List<Object> values = new ArrayList<>(List.of(outboxName, transaction.queryNowMillis()));
    values.addAll(topics);
    values.add(maxRows);
    String query =
        SELECT_DUE + " and topic <> ?".repeat(topics.size()) + ScheduledRows.ORDER_BY_DUE_TIME;
    return transaction.queryWithLimit(query, Due::fromRow, values.toArray());
  }

  /**
   * Moves the given scheduled rows into the outbox, except those that another transaction has
   * locked.
   */
  Released moveUnlockedRowsToOutbox(List<Due> dueRows) throws SQLException {
    transaction.forceIndexes();
    transaction
        .requireDurableCommit(); // after a crash, a sent message must not be cancellable again
    return moveToOutbox(lockAvailableRows(dueRows));
  }

  /**
   * Waits for the lock on the counter of a key, and then moves these scheduled rows of the key into
   * the outbox.
   */
  Released awaitCounterLockAndRelease(String counterSource, SequenceKey key, List<Due> dueRows)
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
  private List<Locked> lockAvailableRows(List<Due> dueRows) throws SQLException {
    Map<Position, byte[]> free = new HashMap<>();
    IdList.queryInParts(
            transaction,
            LOCK_ROWS,
            row -> Map.entry(new Position(row.getLong(2), row.getLong(1)), row.getBytes(3)),
            dueRows.stream().map(Due::rowKey).toList())
        .forEach(row -> free.put(row.getKey(), row.getValue()));
    List<Locked> locked = new ArrayList<>();
    Set<ByteBuffer> begun = new HashSet<>();
    Set<ByteBuffer> ended = new HashSet<>();
    for (Due one : dueRows) {
      byte[] encoded = ended.contains(one.keyDigest) ? null : free.get(one.releaseOrderPosition);
      Message message = encoded == null ? null : decodeOrNull(encoded);
      boolean first = begun.add(one.keyDigest);
      if (message != null || (encoded != null && first)) {
        locked.add(new Locked(one, message));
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
    } catch (IllegalStateException | IllegalArgumentException unreadable) {
      return null; // the row is copied unchanged, and the relay that reads it parks its key
    }
  }

  private Released moveToOutbox(List<Locked> lockedRows) throws SQLException {
    Map<SequenceKey, List<Due>> busy = lockCountersAndReturnBlockedRows(lockedRows);
    Set<Position> staying = new HashSet<>();
    busy.values().forEach(rows -> rows.forEach(one -> staying.add(one.releaseOrderPosition)));
    List<Locked> moved =
        lockedRows.stream().filter(one -> !staying.contains(one.due.releaseOrderPosition)).toList();
    List<Message> messages = new ArrayList<>();
    for (Locked one : moved) {
      if (one.message == null) {
        transaction.update(
            COPY_UNREADABLE_ROW_TO_OUTBOX.formatted(transaction.dialect().nowMillisSql()),
            one.due.rowKey);
      } else {
        messages.add(one.message);
      }
    }
    new OutboxAppend(transaction, outboxName).append(messages, keySequenceSource);
    // Deleted one by one: for a list, MariaDB may scan the table and wait for other rows' locks.
    transaction.executeBatch(ScheduledRows.DELETE, moved, one -> List.of(one.due.rowKey));
    return new Released(moved.size(), busy);
  }

  /** Locks the key counters that are unlocked, and returns the rows of the other keys. */
  private Map<SequenceKey, List<Due>> lockCountersAndReturnBlockedRows(List<Locked> lockedRows)
      throws SQLException {
    Map<SequenceKey, List<Due>> byKey = new HashMap<>();
    if (keySequenceSource == null) {
      return byKey;
    }
    for (Locked one : lockedRows) {
      if (one.message != null && one.message.key().isPresent()) {
        SequenceKey key = new SequenceKey(one.message.topic(), one.message.key().orElseThrow());
        byKey.computeIfAbsent(key, first -> new ArrayList<>()).add(one.due);
      }
    }
    byKey
        .keySet()
        .removeAll(KeySequenceRows.tryLockCounters(transaction, keySequenceSource, byKey.keySet()));
    return byKey;
  }
}
