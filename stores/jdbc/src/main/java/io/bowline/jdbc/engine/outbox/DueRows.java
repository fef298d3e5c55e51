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
  private static final String COPY_TO_OUTBOX =
      "insert into bowline_outbox (outbox, lane, line_key, key_number, topic, key_name, message_id,"
          + " message, appended_at) select outbox, lane, line_key, 0, topic, key_name, message_id,"
          + " message, %s from bowline_outbox_scheduled where message_key = ?";

  private final Transaction transaction;
  private final String outbox;
  private final @Nullable String source;

  /**
   * @param source the source of the key numbers; null for none
   */
  DueRows(Transaction transaction, String outbox, @Nullable String source) {
    this.transaction = transaction;
    this.outbox = outbox;
    this.source = source;
  }

  /** The place of a row in the order of release. */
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
  record Due(byte[] rowKey, Position position, ByteBuffer keyDigest, int sizeBytes) {
    static Due fromRow(ResultSet row) throws SQLException {
      return new Due(
          row.getBytes(1),
          new Position(row.getLong(3), row.getLong(2)),
          ByteBuffer.wrap(row.getBytes(4)),
          row.getInt(5));
    }
  }

  /**
   * The result of releasing due rows.
   *
   * @param blockedRowsByKey the rows that stayed because the counters of their keys were locked or
   *     missing
   */
  record Released(int count, Map<SequenceKey, List<Due>> blockedRowsByKey) {}

  /**
   * A row that this transaction has locked.
   *
   * @param message null if it cannot be decoded
   */
  private record Locked(Due due, @Nullable Message message) {}

  /** The next due rows, without their messages. */
  List<Due> readAfter(Position last, int maxRows) throws SQLException {
    transaction.forceIndexes();
    return transaction.queryWithLimit(
        SELECT_DUE_AFTER,
        Due::fromRow,
        outbox,
        transaction.queryNowMillis(),
        last.dueMillis,
        last.dueMillis,
        last.id,
        maxRows);
  }

  /** The first due rows of all other topics. The query scans the due rows of the given topics. */
  List<Due> readExceptTopics(List<String> topics, int maxRows) throws SQLException {
    List<Object> values = new ArrayList<>(List.of(outbox, transaction.queryNowMillis()));
    values.addAll(topics);
    values.add(maxRows);
    String query =
        SELECT_DUE + " and topic <> ?".repeat(topics.size()) + ScheduledRows.ORDER_BY_DUE_TIME;
    return transaction.queryWithLimit(query, Due::fromRow, values.toArray());
  }

  /** Releases the given rows, except those that another transaction has locked. */
  Released releaseUnlocked(List<Due> due) throws SQLException {
    transaction.forceIndexes();
    transaction
        .requireDurableCommit(); // after a crash, a sent message must not be cancellable again
    return moveToOutbox(lockRows(due));
  }

  /** Waits for the counter of a key, and then releases these rows of the key. */
  Released awaitCounterAndRelease(String ofSource, SequenceKey key, List<Due> due)
      throws SQLException {
    transaction.forceIndexes();
    transaction.requireDurableCommit();
    KeySequenceRows.lockCounter(transaction, ofSource, key);
    return moveToOutbox(lockRows(due));
  }

  /**
   * Locks the rows that are unlocked and unchanged. Returns each key's rows up to the first that
   * cannot be locked, so that none overtakes another. An unreadable row is returned only as the
   * first and only row of its key.
   */
  private List<Locked> lockRows(List<Due> due) throws SQLException {
    Map<Position, byte[]> free = new HashMap<>();
    IdList.queryInParts(
            transaction,
            LOCK_ROWS,
            row -> Map.entry(new Position(row.getLong(2), row.getLong(1)), row.getBytes(3)),
            due.stream().map(Due::rowKey).toList())
        .forEach(row -> free.put(row.getKey(), row.getValue()));
    List<Locked> locked = new ArrayList<>();
    Set<ByteBuffer> begun = new HashSet<>();
    Set<ByteBuffer> ended = new HashSet<>();
    for (Due one : due) {
      byte[] encoded = ended.contains(one.keyDigest) ? null : free.get(one.position);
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

  private Released moveToOutbox(List<Locked> locked) throws SQLException {
    Map<SequenceKey, List<Due>> busy = lockFreeCounters(locked);
    Set<Position> staying = new HashSet<>();
    busy.values().forEach(rows -> rows.forEach(one -> staying.add(one.position)));
    List<Locked> moved =
        locked.stream().filter(one -> !staying.contains(one.due.position)).toList();
    List<Message> messages = new ArrayList<>();
    for (Locked one : moved) {
      if (one.message == null) {
        transaction.update(
            COPY_TO_OUTBOX.formatted(transaction.dialect().nowMillisSql()), one.due.rowKey);
      } else {
        messages.add(one.message);
      }
    }
    new OutboxAppend(transaction, outbox).append(messages, source);
    // Deleted one by one: for a list, MariaDB may scan the table and wait for other rows' locks.
    transaction.executeBatch(ScheduledRows.DELETE, moved, one -> List.of(one.due.rowKey));
    return new Released(moved.size(), busy);
  }

  /** Locks the key counters that are unlocked, and returns the rows of the other keys. */
  private Map<SequenceKey, List<Due>> lockFreeCounters(List<Locked> locked) throws SQLException {
    Map<SequenceKey, List<Due>> byKey = new HashMap<>();
    if (source == null) {
      return byKey;
    }
    for (Locked one : locked) {
      if (one.message != null && one.message.key().isPresent()) {
        SequenceKey key = new SequenceKey(one.message.topic(), one.message.key().orElseThrow());
        byKey.computeIfAbsent(key, first -> new ArrayList<>()).add(one.due);
      }
    }
    byKey.keySet().removeAll(KeySequenceRows.tryLockCounters(transaction, source, byKey.keySet()));
    return byKey;
  }
}
