// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rows of {@code bowline_retry_key}: one for each queue. */
public final class RetryQueueRows {
  private static final String STATE_COLUMNS =
      "messages, first_row, last_row, first_stored_at, due_at, token, whole_reason, queue_key";

  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_retry_key",
          "group_key, lane_key, lane, key_name, whole_key, entered, " + STATE_COLUMNS,
          SchemaScript.RETRY);

  /**
   * The most queues that one query locks. It stays below 1,000, since MariaDB turns a list of that
   * many values into a join, which may lock other rows and in any order.
   */
  private static final int MAX_LOCKS_PER_QUERY = 512;

  private static final String LOCK_QUEUES =
      "select "
          + STATE_COLUMNS
          + " from bowline_retry_key where queue_key in (%s) order by queue_key for update";

  /**
   * Selects the due queues of a group. H2 skips parked keys only if the due time has a lower bound,
   * and reads in the order of an index only if all its columns are named.
   */
  private static final String SELECT_DUE =
      "select %s from bowline_retry_key where group_key = ? and due_at between ? and %s"
          + " order by group_key, due_at";

  private static final String SELECT_KEYS_CREATED_AFTER =
      "select whole_key from bowline_retry_key where lane_key = ? and entered > ?"
          + " and whole_key is not null";
  private static final String SELECT_KEYS_OF_LANES =
      "select lane, whole_key from bowline_retry_key where lane_key in (%s) and whole_key is not"
          + " null";
  private static final String INSERT =
      "insert into bowline_retry_key (" + TABLE.columns() + ") values (?" + ", ?".repeat(13) + ")";
  private static final String UPDATE =
      "update bowline_retry_key set messages = ?, first_row = ?, last_row = ?,"
          + " first_stored_at = ?, due_at = ?, token = ?, whole_reason = ? where queue_key = ?";
  private static final String DELETE = "delete from bowline_retry_key where queue_key = ?";

  /**
   * A queue that has no row yet.
   *
   * @param key null for a message without one
   * @param laneVersion the version of the lane
   */
  record NewQueue(LockedRetryQueue queue, @Nullable String key, long laneVersion) {}

  private RetryQueueRows() {}

  /** Locks the queues with these ids, and returns the existing ones by id. */
  static Map<String, LockedRetryQueue> lockQueues(Transaction transaction, Collection<String> ids)
      throws SQLException {
    List<byte[]> ascending = ids.stream().sorted().map(HexFormat.of()::parseHex).toList();
    Map<String, LockedRetryQueue> locked = new TreeMap<>();
    for (List<byte[]> some : SqlInClause.partition(ascending, MAX_LOCKS_PER_QUERY)) {
      SqlInClause.queryInParts(transaction, LOCK_QUEUES, RetryQueueRows::readQueue, some)
          .forEach(one -> locked.put(one.id, one));
    }
    return locked;
  }

  static Optional<Long> readEarliestDueMillis(Transaction transaction, RetryGroupKeys group)
      throws SQLException {
    String query = transaction.dialect().withLimit(SELECT_DUE.formatted("due_at", "?"), "1");
    return transaction.queryFirst(query, row -> row.getLong(1), group.groupKey, 0L, Long.MAX_VALUE);
  }

  /**
   * Whether any queue is due, by one query that locks nothing. The time comes from a subquery,
   * since PostgreSQL would not use an index otherwise.
   */
  static boolean hasDueQueue(Transaction transaction, RetryGroupKeys group, long earliestDueMillis)
      throws SQLException {
    String query =
        SELECT_DUE.formatted("due_at", "(select " + transaction.dialect().nowMillisSql() + ")");
    return transaction
        .queryFirst(
            transaction.dialect().withLimit(query, "1"), _ -> 1, group.groupKey, earliestDueMillis)
        .isPresent();
  }

  /** Locks the queues that have been due for longest, and waits for none that is locked. */
  static List<LockedRetryQueue> lockDueSkippingLocked(
      Transaction transaction,
      RetryGroupKeys group,
      long earliestDueMillis,
      long nowMillis,
      long maxQueues)
      throws SQLException {
    String query = transaction.dialect().withLimit(SELECT_DUE.formatted(STATE_COLUMNS, "?"));
    return transaction.queryList(
        query + " for update skip locked",
        RetryQueueRows::readQueue,
        group.groupKey,
        earliestDueMillis,
        nowMillis,
        maxQueues);
  }

  private static LockedRetryQueue readQueue(ResultSet row) throws SQLException {
    LockedRetryQueue queue = new LockedRetryQueue(HexFormat.of().formatHex(row.getBytes(8)));
    queue.messageCount = row.getLong(1);
    queue.firstRowNumber = row.getLong(2);
    queue.lastRowNumber = row.getLong(3);
    queue.firstStoredAtMillis = row.getLong(4);
    queue.dueAtMillis = row.getObject(5, Long.class);
    queue.leaseToken = row.getObject(6, Long.class);
    queue.waitReason = LosslessTextCodec.decode(row.getBytes(7));
    return queue;
  }

  /**
   * Reads the message keys of a lane whose retry queues were created after this version of the
   * lane's key set.
   */
  static Set<String> readKeysCreatedAfter(
      Transaction transaction, RetryGroupKeys group, int lane, long laneVersion)
      throws SQLException {
    return Set.copyOf(
        transaction.queryList(
            SELECT_KEYS_CREATED_AFTER,
            row -> LosslessTextCodec.decode(row.getBytes(1)),
            group.laneRowKey(lane),
            laneVersion));
  }

  /** Reads the message keys that have a retry queue in these lanes, by lane. */
  static Map<Integer, Set<String>> readKeysByLane(
      Transaction transaction, RetryGroupKeys group, List<Integer> lanes) throws SQLException {
    Map<Integer, Set<String>> keys = new HashMap<>();
    List<byte[]> laneKeys = lanes.stream().map(group::laneRowKey).toList();
    SqlInClause.queryInParts(
            transaction,
            SELECT_KEYS_OF_LANES,
            row -> Map.entry(row.getInt(1), LosslessTextCodec.decode(row.getBytes(2))),
            laneKeys)
        .forEach(
            row -> keys.computeIfAbsent(row.getKey(), _ -> new HashSet<>()).add(row.getValue()));
    return keys;
  }

  static void insert(
      Transaction transaction, RetryGroupKeys group, int lane, List<NewQueue> newQueues)
      throws SQLException {
    byte[] laneKey = group.laneRowKey(lane);
    transaction.executeBatch(
        INSERT,
        newQueues,
        one -> {
          List<@Nullable Object> values = new ArrayList<>(List.of(group.groupKey, laneKey, lane));
          values.add(one.key == null ? null : RowKey.truncateName(one.key));
          values.add(one.key == null ? null : LosslessTextCodec.encode(one.key));
          values.add(one.laneVersion);
          values.addAll(stateColumnValues(one.queue));
          return values;
        });
  }

  /** Saves these queues, and deletes the empty ones. */
  static void saveOrDeleteIfEmpty(Transaction transaction, Collection<LockedRetryQueue> queues)
      throws SQLException {
    transaction.executeBatch(
        UPDATE,
        queues.stream().filter(queue -> queue.messageCount > 0).toList(),
        RetryQueueRows::stateColumnValues);
    transaction.executeBatch(
        DELETE,
        queues.stream().filter(queue -> queue.messageCount <= 0).toList(),
        queue -> List.of(queue.rowKey));
  }

  private static List<?> stateColumnValues(LockedRetryQueue queue) {
    return Arrays.asList(
        queue.messageCount,
        queue.firstRowNumber,
        queue.lastRowNumber,
        queue.firstStoredAtMillis,
        queue.dueAtMillis,
        queue.leaseToken,
        LosslessTextCodec.encode(queue.waitReason),
        queue.rowKey);
  }
}
