// SPDX-License-Identifier: Apache-2.0
package io.bowline.retry;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.bowline.engine.CheckReturnValue;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Limits and delays retries. The delay doubles from the first to the longest back-off; each is
 * shortened at random by up to the jitter, so that clients that failed together do not return
 * together. Immutable and pure.
 *
 * @param limit the most attempts, including the first; {@link Integer#MAX_VALUE} for no limit
 * @param first the delay after the first failure
 * @param longest the longest delay
 * @param jitter the share of a delay that may be subtracted at random, from 0 to 1
 */
public record Retry(int limit, Duration first, Duration longest, double jitter) {
  /** No delay is longer, so that a sum of nanoseconds does not overflow. */
  private static final Duration CENTURY = Duration.ofDays(36_525);

  /** The most attempts of a consumer by default: 5. */
  public static final int DEFAULT_ATTEMPTS = 5;

  /** The default delay after the first failure: 100 ms. */
  public static final Duration DEFAULT_FIRST = Duration.ofMillis(100);

  /** The default longest delay: 30 s. */
  public static final Duration DEFAULT_LONGEST = Duration.ofSeconds(30);

  /** The default jitter: a fifth. */
  public static final double DEFAULT_JITTER = 0.2;

  private static final Duration MAX_DELAY_IN_TOTAL_WAIT = Duration.ofDays(3_650);

  /**
   * Validates the limit, the delays and the jitter.
   *
   * @throws IllegalArgumentException unless {@code limit >= 1}, {@code 0 < first <= longest} and
   *     {@code 0 <= jitter <= 1}
   */
  public Retry {
    if (limit < 1) {
      throw new IllegalArgumentException("At least 1 attempt is needed, but it was " + limit);
    }
    if (first.isNegative() || first.isZero() || first.compareTo(longest) > 0) {
      throw new IllegalArgumentException(
          "0 < first <= longest back-off must hold, but it was " + first + " and " + longest);
    }
    if (!(jitter >= 0 && jitter <= 1)) {
      throw new IllegalArgumentException("A jitter is from 0 to 1, but it was " + jitter);
    }
  }

  /**
   * Allows at most this many attempts, the first included. The default is 5 in a consumer, and no
   * limit in a producer.
   */
  public static Retry attempts(int limit) {
    return new Retry(limit, DEFAULT_FIRST, DEFAULT_LONGEST, DEFAULT_JITTER);
  }

  /** Unlimited attempts, with the default back-off and jitter. */
  public static Retry forever() {
    return attempts(Integer.MAX_VALUE);
  }

  /**
   * Returns a copy that waits {@code first} before the second attempt, and twice as long before
   * each further one, up to {@code longest}. The default is 100 ms to 30 s.
   */
  @CheckReturnValue
  public Retry backoff(Duration first, Duration longest) {
    return new Retry(limit, first, longest, jitter);
  }

  /**
   * Returns a copy that shortens each wait at random by up to this share, from 0 to 1, so that
   * messages which failed together are not all retried together. The default is 0.2.
   */
  @CheckReturnValue
  public Retry jitter(double fraction) {
    return new Retry(limit, first, longest, fraction);
  }

  /** Whether another attempt is allowed after this many, all failed. */
  public boolean allowsAfter(int attempts) {
    return attempts < limit;
  }

  /** The delay after this many failed attempts; {@code attempts >= 1}. */
  public Duration delayAfter(int attempts, RandomGenerator random) {
    return Duration.ofNanos(
        (long) (delayNanosWithoutJitter(attempts) * (1 - jitter * random.nextDouble())));
  }

  /** The delay in nanoseconds, without jitter. */
  private double delayNanosWithoutJitter(int attempts) {
    double limitNanos = Math.min(NANOSECONDS.convert(longest), CENTURY.toNanos());
    return Math.min(NANOSECONDS.convert(first) * Math.pow(2, attempts - 1.0), limitNanos);
  }

  /**
   * The sum of all delays between this many attempts, without jitter. A delay of more than 10 years
   * counts as 10 years.
   */
  public Duration longestWait(int attempts) {
    Duration all = Duration.ZERO;
    Duration most =
        longest.compareTo(MAX_DELAY_IN_TOTAL_WAIT) < 0 ? longest : MAX_DELAY_IN_TOTAL_WAIT;
    for (int failed = 1; failed < attempts; failed++) {
      Duration next = Duration.ofNanos((long) delayNanosWithoutJitter(failed));
      if (next.compareTo(most) >= 0) {
        return all.plus(most.multipliedBy((long) attempts - failed));
      }
      all = all.plus(next);
    }
    return all;
  }
}
