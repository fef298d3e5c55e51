// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Script;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rows of {@code bowline_retry_lane}. The lock on a lane's row serializes takeovers of the lane
 * by members, and appends to its retry queues.
 */
public final class LaneRows {
  public static final Table TABLE =
      new Table(
          "bowline_retry_lane",
          "group_key, lane, topic_key, topic, group_name, whole_group, claim, version",
          Script.RETRY);

  private static final String SELECT_LANES =
      "select lane, claim, version from bowline_retry_lane where group_key = ?";
  private static final String LOCK_LANE = SELECT_LANES + " and lane = ? for update";
  private static final String INSERT =
      "insert into bowline_retry_lane (" + TABLE.columns() + ") values (?, ?, ?, ?, ?, ?, 1, 0)";
  private static final String UPDATE =
      "update bowline_retry_lane set claim = ?, version = ? where group_key = ? and lane = ?";
  private static final String SELECT_GROUPS =
      "select whole_group from bowline_retry_lane where topic_key = ?";

  record Lane(int number, long claimNumber, long keySetVersion) {}

  private LaneRows() {}

  /** The groups that have claimed a lane of a topic. */
  public static Set<String> readGroups(Transaction transaction, String topic) throws SQLException {
    return Set.copyOf(
        transaction.queryList(
            SELECT_GROUPS, row -> WholeText.decode(row.getBytes(1)), WholeText.rowKeyOf(topic)));
  }

  static List<Lane> readAll(Transaction transaction, Group group) throws SQLException {
    return transaction.queryList(SELECT_LANES, LaneRows::readLane, group.groupKey);
  }

  /** Locks and returns the row of a lane; empty if the lane was never claimed. */
  static Optional<Lane> lock(Transaction transaction, Group group, int lane) throws SQLException {
    return transaction.queryFirst(LOCK_LANE, LaneRows::readLane, group.groupKey, lane);
  }

  private static Lane readLane(ResultSet row) throws SQLException {
    return new Lane(row.getInt(1), row.getLong(2), row.getLong(3));
  }

  /**
   * Increments the claim number of a lane, which identifies the lane's current owner. The lane's
   * row stays locked.
   */
  static Lane lockAndIncrementClaimNumber(Transaction transaction, Group group, int lane)
      throws SQLException {
    Lane was = lock(transaction, group, lane).orElse(null);
    if (was != null) {
      Lane claimed = new Lane(lane, was.claimNumber + 1, was.keySetVersion);
      save(transaction, group, claimed);
      return claimed;
    }
    // If another transaction inserts the lane at the same time, this transaction is repeated.
    transaction.update(
        INSERT,
        group.groupKey,
        lane,
        WholeText.rowKeyOf(group.topic),
        RowKey.truncateName(group.topic),
        RowKey.truncateName(group.name),
        WholeText.encode(group.name));
    return new Lane(lane, 1, 0);
  }

  static void save(Transaction transaction, Group group, Lane lane) throws SQLException {
    transaction.update(UPDATE, lane.claimNumber, lane.keySetVersion, group.groupKey, lane.number);
  }
}
