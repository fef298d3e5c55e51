// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/**
 * What a poll knows when it adapts the prefetch of the lanes.
 *
 * @param handlersIdle whether some handlers have no work
 * @param isLaneStarved whether the unsettled messages of a lane leave the handlers without work
 * @param roomByLane how many messages of a lane are wanted
 * @param mustFlushAcks whether every accepted message must be acknowledged now
 * @param startNanos when the poll began to adapt them, by {@link System#nanoTime}
 */
record PrefetchDemand(
    boolean handlersIdle,
    IntPredicate isLaneStarved,
    IntUnaryOperator roomByLane,
    boolean mustFlushAcks,
    long startNanos) {
  private static final long PREFETCH_CHANGE_BUDGET_NANOS = Duration.ofMillis(5).toNanos();

  /**
   * Whether this poll has time to change another lane's prefetch. Each change waits for the broker
   * while no lane is polled, so further changes are left to the next poll.
   */
  boolean hasTimeForPrefetchChange(long now) {
    return now - startNanos < PREFETCH_CHANGE_BUDGET_NANOS;
  }
}
