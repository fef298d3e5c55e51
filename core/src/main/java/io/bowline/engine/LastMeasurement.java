// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/**
 * The last answer of a store that is asked at least every 10 s, and its age, so that a gauge does
 * not show an old answer as current. One thread at a time records answers; any thread may read.
 */
public final class LastMeasurement<T> {
  /** An older answer is outdated: 30 s, which allows for a slow query or a short failover. */
  public static final Duration MAX_AGE = Duration.ofSeconds(30);

  private final LongSupplier nanoClock;
  private volatile Answer<T> last;

  private record Answer<T>(T value, long atNanos, boolean isMeasured) {}

  public LastMeasurement(T beforeFirstAnswer, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.last = new Answer<>(beforeFirstAnswer, nanoClock.getAsLong(), false);
  }

  public void set(T value) {
    last = new Answer<>(value, nanoClock.getAsLong(), true);
  }

  /** The last answer, however old it is. */
  public T value() {
    return last.value;
  }

  /** The time since the last answer, or since the start if there was none. */
  public Duration age() {
    return Duration.ofNanos(nanoClock.getAsLong() - last.atNanos);
  }

  public boolean isOutdated() {
    return age().compareTo(MAX_AGE) > 0;
  }

  /** A part of the last answer; NaN before the first one, and while it is outdated. */
  public double currentOrNaN(ToDoubleFunction<T> part) {
    return last.isMeasured && !isOutdated() ? part.applyAsDouble(last.value) : Double.NaN;
  }
}
