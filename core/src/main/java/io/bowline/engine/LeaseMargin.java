// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;

/** The part of a lease that its holder may use, and when it renews it. */
public final class LeaseMargin {
  private static final int MARGIN_DIVISOR = 6;

  private LeaseMargin() {}

  /**
   * How long a holder may rely on a lease, from before it asked the store: five sixths of it, in
   * nanoseconds. The rest is for clocks that run at different speeds, so that a lease never ends
   * later for its holder than in the store.
   */
  public static long usableNanos(Duration lease) {
    return lease.minus(lease.dividedBy(MARGIN_DIVISOR)).toNanos();
  }

  /**
   * A lease is renewed after a third of its time, so that it outlasts a renewal that gets no answer
   * for another third.
   */
  public static Duration renewAfter(Duration lease) {
    return lease.dividedBy(3);
  }

  /** How soon a failed renewal is repeated. */
  public static Duration retryAfter(Duration lease) {
    return lease.dividedBy(30);
  }
}
