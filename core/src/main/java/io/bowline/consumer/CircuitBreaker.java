// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.engine.CheckReturnValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * When a consumer stops calling its handler because something it depends on fails: after this many
 * failures in a row, only single calls probe, at intervals, whether it works again. Immutable.
 *
 * @param failures how many calls in a row must fail, at least 1
 * @param first the wait before the first probe, 1 s by default
 * @param longest the longest wait between probes; waits double up to this, 1 min by default, and
 *     each is shortened at random by up to a fifth
 * @param on which failures count: these classes, their subclasses, and exceptions caused by them;
 *     all if empty, as by default. Failures that are never retried do not count.
 */
public record CircuitBreaker(
    int failures, Duration first, Duration longest, List<Class<? extends Throwable>> on) {
  /** The default first wait: 1 s. */
  public static final Duration DEFAULT_FIRST = Duration.ofSeconds(1);

  /** The default longest wait: 1 min. */
  public static final Duration DEFAULT_LONGEST = Duration.ofMinutes(1);

  /**
   * Validates the number of failures and the waits.
   *
   * @throws IllegalArgumentException unless {@code failures >= 1} and {@code 0 < first <= longest}
   */
  public CircuitBreaker {
    if (failures < 1) {
      throw new IllegalArgumentException("At least 1 failure is needed, but it was " + failures);
    }
    if (first.isNegative() || first.isZero() || first.compareTo(longest) > 0) {
      throw new IllegalArgumentException(
          "0 < first <= longest wait must hold, but it was " + first + " and " + longest);
    }
    on = List.copyOf(on);
  }

  /** Opens after this many failures in a row, of any kind, with the default waits. */
  public static CircuitBreaker after(int failures) {
    return new CircuitBreaker(failures, DEFAULT_FIRST, DEFAULT_LONGEST, List.of());
  }

  /**
   * Returns a copy with these waits between probes, the single calls that test whether the handler
   * works again. The wait begins at {@code first} and doubles up to {@code longest}. The default is
   * 1 s to 1 min.
   */
  @CheckReturnValue
  public CircuitBreaker backoff(Duration first, Duration longest) {
    return new CircuitBreaker(failures, first, longest, on);
  }

  /**
   * Returns a copy that counts failures of this class. Call it once for each class; failures of
   * other classes then no longer count. The default is all failures.
   */
  @CheckReturnValue
  public CircuitBreaker on(Class<? extends Throwable> type) {
    List<Class<? extends Throwable>> more = new ArrayList<>(on);
    more.add(type);
    return new CircuitBreaker(failures, first, longest, more);
  }
}
