// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * When something that keeps failing may be tried again: a request, or the probe of a circuit
 * breaker. Times are nanoseconds of one steady clock. Pure; not thread-safe.
 */
public final class Backoff {
  private final Retry delays;
  private final RandomGenerator random;
  private int failures;
  private long waitEndNanos;

  public Backoff(Retry delays, RandomGenerator random) {
    this.delays = delays;
    this.random = random;
  }

  /** A backoff whose delay doubles after each failure, without jitter. */
  public static Backoff doubling(Duration first, Duration longest) {
    return new Backoff(Retry.forever().backoff(first, longest).jitter(0), () -> 0);
  }

  /** Begins the next, longer wait, and returns its length. */
  public long recordFailure(long now) {
    failures = Math.min(failures, Integer.MAX_VALUE - 1) + 1;
    long wait = SteadyClock.nanos(delays.delayAfter(failures, random));
    waitEndNanos = now + wait;
    return wait;
  }

  /** Ends the wait; the next one is the shortest again. */
  public void reset() {
    failures = 0;
  }

  /** Moves the end of the current wait. */
  public void endWaitAt(long time) {
    waitEndNanos = time;
  }

  /** The failures since the last reset. */
  public int failures() {
    return failures;
  }

  /** The rest of the wait; 0 if there is none. */
  public long remainingNanos(long now) {
    return failures == 0 ? 0 : Math.max(0, waitEndNanos - now);
  }

  public boolean isOver(long now) {
    return remainingNanos(now) == 0;
  }
}
