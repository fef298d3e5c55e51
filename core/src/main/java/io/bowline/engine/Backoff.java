// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * When something that keeps failing may be tried again: a request, or the probe of a circuit
 * breaker. Times are nanoseconds of one steady clock. Pure; not thread-safe.
 */
public final class Backoff {
  private final Retry retryPolicy;
  private final RandomGenerator random;
  private int failureCount;
  private long waitEndNanos;

  public Backoff(Retry retryPolicy, RandomGenerator random) {
    this.retryPolicy = retryPolicy;
    this.random = random;
  }

  /** A backoff whose delay doubles after each failure, without jitter. */
  public static Backoff doubling(Duration firstDelay, Duration maxDelay) {
    return new Backoff(Retry.forever().backoff(firstDelay, maxDelay).jitter(0), () -> 0);
  }

  /** Counts a failure, begins the next, longer back-off, and returns its length in nanoseconds. */
  public long recordFailure(long nowNanos) {
    failureCount = Math.min(failureCount, Integer.MAX_VALUE - 1) + 1;
    long wait = SteadyClock.nanos(retryPolicy.delayAfter(failureCount, random));
    waitEndNanos = nowNanos + wait;
    return wait;
  }

  /** Ends the wait; the next one is the shortest again. */
  public void reset() {
    failureCount = 0;
  }

  /** Moves the end of the current wait. */
  public void endWaitAt(long endNanos) {
    waitEndNanos = endNanos;
  }

  /** The failures since the last reset. */
  public int failureCount() {
    return failureCount;
  }

  /** The rest of the wait; 0 if there is none. */
  public long remainingNanos(long nowNanos) {
    return failureCount == 0 ? 0 : Math.max(0, waitEndNanos - nowNanos);
  }

  public boolean isWaitOver(long nowNanos) {
    return remainingNanos(nowNanos) == 0;
  }
}
