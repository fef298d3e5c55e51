// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.LongSupplier;

/**
 * A clock that starts at the time of day and continues by the steady counter of the JVM: it does
 * not jump when the system's clock is set, so deadlines and waits stay correct. Thread-safe.
 */
public final class SteadyClock extends Clock {
  private static final Duration CENTURY = Duration.ofDays(36_525);

  private final Instant start;
  private final LongSupplier nanoCounter;
  private final long startNanos;

  /** Starts at this clock's time. */
  public SteadyClock(Clock wallClock) {
    this(wallClock.instant(), System::nanoTime);
  }

  /** Starts at this instant and continues by this counter of nanoseconds. */
  public SteadyClock(Instant start, LongSupplier counter) {
    this.start = start;
    this.nanoCounter = counter;
    startNanos = counter.getAsLong();
  }

  /**
   * A duration in nanoseconds, limited to the range from 0 to a century, so that sums do not
   * overflow.
   */
  public static long nanos(Duration wait) {
    if (wait.isNegative()) {
      return 0;
    }
    return wait.compareTo(CENTURY) < 0 ? wait.toNanos() : CENTURY.toNanos();
  }

  /** Nanoseconds since this clock was created: measures durations without allocating. */
  public long nanos() {
    return nanoCounter.getAsLong() - startNanos;
  }

  @Override
  public Instant instant() {
    return start.plusNanos(nanos());
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  /** This clock: its instants have no zone. */
  @Override
  public Clock withZone(ZoneId zone) {
    return this;
  }
}
