// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.connect.Workers;
import java.time.Duration;

/**
 * Runs the checks of all {@link GroupWatch}es of a transport. They take turns, so that their
 * requests and threads do not grow with the number of members. Thread-safe.
 */
public final class WatchSchedule {
  /** The shortest time between two routine checks of one member. */
  private static final Duration USUAL_PAUSE = Duration.ofSeconds(5);

  /** The shortest time between two routine checks of any members. */
  private static final Duration SPACING = Duration.ofMillis(500);

  private final Workers workers;
  private long lastTurn = System.nanoTime();

  public WatchSchedule(Workers workers) {
    this.workers = workers;
  }

  /** For the first check of a member. */
  void now(Runnable check) {
    workers.blocking.execute(check);
  }

  /** For a check that is expected to find something. */
  void soon(Runnable check) {
    workers.blockingAfter(SPACING.toNanos()).execute(check);
  }

  /** For a routine check. */
  void inTurn(Runnable check) {
    workers.blockingAfter(takeTurn(System.nanoTime())).execute(check);
  }

  /** Reserves the next free turn, and returns the nanoseconds until it. */
  public synchronized long takeTurn(long now) {
    long delay = Math.max(USUAL_PAUSE.toNanos(), lastTurn + SPACING.toNanos() - now);
    lastTurn = now + delay;
    return delay;
  }
}
