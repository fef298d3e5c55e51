// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

/**
 * Divides a limit, of messages or of bytes, among the lanes of a topic. Half of each lane's equal
 * share is reserved for it. The other halves are a pool, from which a lane may borrow until it has
 * as much as is left. What a stalled lane holds cannot be taken back, so this is what keeps room
 * for the others, however many lanes stall. Pure; confined to one thread.
 */
final class LaneMemoryQuotas {
  private final long limit;
  private int laneCount;
  private long reservePerLane;
  private long remainingPool;
  private int nonEmptyLaneCount;

  LaneMemoryQuotas(long limit) {
    this.limit = limit;
  }

  /** Starts a new count, for this many lanes that hold nothing. */
  void reset(int lanes) {
    this.laneCount = lanes;
    reservePerLane = lanes == 1 ? limit : limit / (2L * lanes);
    remainingPool = limit - reservePerLane * lanes;
    nonEmptyLaneCount = 0;
  }

  /** Counts the messages or bytes that one lane has in memory. */
  void addLaneUsage(long laneUsage) {
    remainingPool -= Math.max(0, laneUsage - reservePerLane);
    nonEmptyLaneCount += laneUsage > 0 ? 1 : 0;
  }

  /** How much more a lane that holds this much may have in the end, if no other takes any. */
  long totalAvailableToLane(long laneUsage) {
    return Math.max(0, reservePerLane - laneUsage) + borrowableFromPool(laneUsage);
  }

  /**
   * How much more a lane that holds this much may take in one poll, in which all lanes may take
   * their part at once.
   */
  long availableInOnePoll(long laneUsage) {
    return Math.max(0, reservePerLane - laneUsage)
        + borrowableFromPool(laneUsage)
            / Math.max(1, laneUsage > 0 ? nonEmptyLaneCount : laneCount);
  }

  private long borrowableFromPool(long laneUsage) {
    return Math.max(0, remainingPool - Math.max(0, laneUsage - reservePerLane)) / 2;
  }
}
