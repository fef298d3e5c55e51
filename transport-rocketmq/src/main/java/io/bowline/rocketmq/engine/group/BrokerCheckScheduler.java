// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.connect.RocketExecutors;
import java.time.Duration;

/**
 * Runs the checks of all {@link RetryAndLossMonitor}es of a transport. The checks are spaced out,
 * so that their requests and threads do not grow with the number of members. Thread-safe.
 */
public final class BrokerCheckScheduler {
  /** The shortest time between two routine checks of one member. */
  private static final Duration MEMBER_CHECK_INTERVAL = Duration.ofSeconds(5);

  /** The shortest time between two routine checks of any members. */
  private static final Duration MIN_CHECK_SPACING = Duration.ofMillis(500);

  private final RocketExecutors workers;
  private long lastSlotNanos = System.nanoTime();

  public BrokerCheckScheduler(RocketExecutors workers) {
    this.workers = workers;
  }

  /** Runs the first check of a member at once. */
  void runNow(Runnable check) {
    workers.blockingExecutor.execute(check);
  }

  /** Runs a check that is expected to find something, after a short delay. */
  void runSoon(Runnable check) {
    workers.delayedBlockingExecutor(MIN_CHECK_SPACING.toNanos()).execute(check);
  }

  /** Runs a routine check in the next free time slot. */
  void runInNextSlot(Runnable check) {
    workers.delayedBlockingExecutor(reserveSlotDelayNanos(System.nanoTime())).execute(check);
  }

  /** Reserves the next free time slot for a check, and returns the nanoseconds until it. */
  public synchronized long reserveSlotDelayNanos(long now) {
    long delay =
        Math.max(
            MEMBER_CHECK_INTERVAL.toNanos(), lastSlotNanos + MIN_CHECK_SPACING.toNanos() - now);
    lastSlotNanos = now + delay;
    return delay;
  }
}
