// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rows of {@code bowline_retry_lane}. The lock on a lane's row serializes takeovers of the lane
 * by members, and appends to its retry queues.
 */
public final class RetryLaneRows {
  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_retry_lane",
          "group_key, lane, topic_key, topic, group_name, whole_group, claim, version",
          SchemaScript.RETRY);

  private static final String SELECT_LANES =
      "select lane, claim, version from bowline_retry_lane where group_key = ?";
  private static final String LOCK_LANE = SELECT_LANES + " and lane = ? for update";
  private static final String INSERT =
      "insert into bowline_retry_lane (" + TABLE.columns() + ") values (?, ?, ?, ?, ?, ?, 1, 0)";
  private static final String UPDATE =
      "update bowline_retry_lane set claim = ?, version = ? where group_key = ? and lane = ?";
  private static final String SELECT_GROUPS =
      "select whole_group from bowline_retry_lane where topic_key = ?";

  record RetryLaneRow(int number, long claimNumber, long keySetVersion) {}

  private RetryLaneRows() {}

  /** The groups that have claimed a lane of a topic. */
  public static Set<String> readGroups(Transaction transaction, String topic) throws SQLException {
    return Set.copyOf(
        transaction.queryList(
            SELECT_GROUPS,
            row -> LosslessTextCodec.decode(row.getBytes(1)),
            LosslessTextCodec.rowKeyOf(topic)));
  }

  static List<RetryLaneRow> readAll(Transaction transaction, RetryGroupKeys group)
      throws SQLException {
    return transaction.queryList(SELECT_LANES, RetryLaneRows::readLane, group.groupKey);
  }

  /** Locks and returns the row of a lane; empty if the lane was never claimed. */
  static Optional<RetryLaneRow> lock(Transaction transaction, RetryGroupKeys group, int lane)
      throws SQLException {
    return transaction.queryFirst(LOCK_LANE, RetryLaneRows::readLane, group.groupKey, lane);
  }

  private static RetryLaneRow readLane(ResultSet row) throws SQLException {
    return new RetryLaneRow(row.getInt(1), row.getLong(2), row.getLong(3));
  }

  /**
   * Increments the claim number of a lane, which identifies the lane's current owner. The lane's
   * row stays locked.
   */
  static RetryLaneRow lockAndIncrementClaimNumber(
      Transaction transaction, RetryGroupKeys group, int lane) throws SQLException {
    RetryLaneRow was = lock(transaction, group, lane).orElse(null);
    if (was != null) {
      RetryLaneRow claimed = new RetryLaneRow(lane, was.claimNumber + 1, was.keySetVersion);
      save(transaction, group, claimed);
      return claimed;
    }
    // If another transaction inserts the lane at the same time, this transaction is repeated.
    transaction.update(
        INSERT,
        group.groupKey,
        lane,
        LosslessTextCodec.rowKeyOf(group.topic),
        RowKey.truncateName(group.topic),
        RowKey.truncateName(group.groupName),
        LosslessTextCodec.encode(group.groupName));
    return new RetryLaneRow(lane, 1, 0);
  }

  static void save(Transaction transaction, RetryGroupKeys group, RetryLaneRow lane)
      throws SQLException {
    transaction.update(UPDATE, lane.claimNumber, lane.keySetVersion, group.groupKey, lane.number);
  }
}
