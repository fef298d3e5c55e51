// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Sleeps and polls with a finer resolution than the tests do, since the end of a wait is part of a
 * measurement.
 */
public final class PreciseWaiter {
  private PreciseWaiter() {}

  /** Waits until {@link System#nanoTime} has reached this value. */
  public static void sleepUntil(long deadlineNanos) {
    for (long left = deadlineNanos - System.nanoTime();
        left > 0;
        left = deadlineNanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Whether a condition, checked at this interval, became true in time. */
  public static boolean awaitCondition(
      BooleanSupplier condition, Duration interval, Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean() && end - System.nanoTime() > 0) {
      LockSupport.parkNanos(interval.toNanos());
    }
    return condition.getAsBoolean();
  }
}
