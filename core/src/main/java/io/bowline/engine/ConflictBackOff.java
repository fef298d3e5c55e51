// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.engine.machine.Machine;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The pause before a transaction that lost a conflict is repeated. Without it, the victim of a
 * deadlock can lock its first row again before the other transaction wakes up, and lose each time.
 */
public final class ConflictBackOff {
  /** The longest pause: 128 ms. */
  private static final long MAX_PAUSE_NANOS = 128_000_000;

  private ConflictBackOff() {}

  /** A random time that grows with the attempts, so that the same calls do not conflict again. */
  public static Duration randomPauseAfter(int attempt, RandomGenerator random) {
    long longest = Math.min(MAX_PAUSE_NANOS, 2_000_000L << Math.min(attempt, 16));
    return Duration.ofNanos(random.nextLong(longest));
  }

  /** Sleeps after a lost attempt. An interrupt ends the pause, and stays set. */
  public static void pauseAfter(int attempt) {
    try {
      Threads.pause(Machine.REAL, randomPauseAfter(attempt, Machine.REAL.random()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
