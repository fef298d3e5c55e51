// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import java.time.Duration;

/**
 * When a backlog counts as high, by messages or by age, and when as low again. The two thresholds
 * differ, so that a backlog near one of them does not cause repeated alerts. Immutable.
 *
 * @param above it is high with more messages than this; {@link Long#MAX_VALUE} for no limit
 * @param below it is low again with at most this many messages, half of {@code above} by default
 * @param olderThan it is high while the oldest message is older than this, as far as its age is
 *     known; {@link #NEVER} for no limit
 * @param youngerThan it is low again when the oldest message is at most this old, half of {@code
 *     olderThan} by default
 * @param drainWithin the time in which the advice aims to drain it, 10 min by default
 */
public record BacklogPolicy(
    long above, long below, Duration olderThan, Duration youngerThan, Duration drainWithin) {
  /** The default {@link #drainWithin}: 10 min. */
  public static final Duration DEFAULT_DRAIN_WITHIN = Duration.ofMinutes(10);

  /** The value that switches an age threshold off, since no message gets this old. */
  public static final Duration NEVER = Duration.ofSeconds(Long.MAX_VALUE);

  /**
   * Validates the thresholds and the time to drain.
   *
   * @throws IllegalArgumentException unless {@code 0 <= below <= above}, {@code 0 <= youngerThan <=
   *     olderThan}, one of {@code above} and {@code olderThan} is set, and {@code drainWithin > 0}
   */
  public BacklogPolicy {
    if (below < 0 || below > above) {
      throw new IllegalArgumentException(
          "0 <= below <= above must hold, but it was " + below + " and " + above);
    }
    if (youngerThan.isNegative() || youngerThan.compareTo(olderThan) > 0) {
      throw new IllegalArgumentException(
          "0 <= youngerThan <= olderThan must hold, but it was "
              + youngerThan
              + " and "
              + olderThan);
    }
    if (above == Long.MAX_VALUE && olderThan.equals(NEVER)) {
      throw new IllegalArgumentException("A backlog that is never high needs no policy");
    }
    if (drainWithin.isNegative() || drainWithin.isZero()) {
      throw new IllegalArgumentException("drainWithin is above 0, but it was " + drainWithin);
    }
  }

  /** A policy under which the backlog is high when it has more messages than this. */
  public static BacklogPolicy above(long messages) {
    return new BacklogPolicy(messages, messages / 2, NEVER, NEVER, DEFAULT_DRAIN_WITHIN);
  }

  /** A policy under which the backlog is high when its oldest message is older than this. */
  public static BacklogPolicy olderThan(Duration age) {
    return new BacklogPolicy(
        Long.MAX_VALUE, Long.MAX_VALUE, age, age.dividedBy(2), DEFAULT_DRAIN_WITHIN);
  }

  /**
   * Returns a copy under which a high backlog is low again with at most this many messages. The
   * default is half of the upper limit.
   */
  @CheckReturnValue
  public BacklogPolicy below(long messages) {
    return new BacklogPolicy(above, messages, olderThan, youngerThan, drainWithin);
  }

  /**
   * Returns a copy under which the backlog is also high when its oldest message is older than this,
   * and low again at half of that age. The default is no limit.
   */
  @CheckReturnValue
  public BacklogPolicy orOlderThan(Duration age) {
    return new BacklogPolicy(above, below, age, age.dividedBy(2), drainWithin);
  }

  /**
   * Returns a copy under which a high backlog is low again once its oldest message is at most this
   * old. The default is half of the upper limit.
   */
  @CheckReturnValue
  public BacklogPolicy youngerThan(Duration age) {
    return new BacklogPolicy(above, below, olderThan, age, drainWithin);
  }

  /**
   * Returns a copy whose advice aims to work off the backlog in this time. The default is 10 min.
   */
  @CheckReturnValue
  public BacklogPolicy drainWithin(Duration time) {
    return new BacklogPolicy(above, below, olderThan, youngerThan, time);
  }

  /**
   * Whether the backlog is high.
   *
   * @hidden
   */
  @Internal
  public boolean isHigh(BacklogView view) {
    return view.messages().orElse(0) > above
        || view.age().filter(age -> age.compareTo(olderThan) > 0).isPresent();
  }

  /**
   * Whether the backlog is low. An unknown age does not count as low while messages are left.
   *
   * @hidden
   */
  @Internal
  public boolean isLow(BacklogView view) {
    long messages = view.messages().orElse(Long.MAX_VALUE);
    boolean young =
        messages == 0
            || olderThan.equals(NEVER)
            || view.age().filter(age -> age.compareTo(youngerThan) <= 0).isPresent();
    return messages <= below && young;
  }
}
