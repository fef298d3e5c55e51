// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/**
 * What a poll knows when it adapts the prefetch of the lanes.
 *
 * @param idle whether some handlers have no work
 * @param starved whether the unsettled messages of a lane leave the handlers without work
 * @param room how many messages of a lane are wanted
 * @param settles whether every accepted message must be acknowledged now
 * @param since when the poll began to adapt them, by {@link System#nanoTime}
 */
record PollDemand(
    boolean idle, IntPredicate starved, IntUnaryOperator room, boolean settles, long since) {
  private static final long CHANGES_PER_POLL = Duration.ofMillis(5).toNanos();

  /**
   * Whether there is time for another change of a prefetch that follows the rate. Each waits for
   * the broker while no lane is polled, so the others are left to the next poll.
   */
  boolean hasTime(long now) {
    return now - since < CHANGES_PER_POLL;
  }
}
