// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

import java.util.OptionalDouble;

/**
 * The concurrency and the rate limit of one consumer. Both can change while it runs, so its stages
 * read them here each time. Thread-safe.
 */
public final class CallLimits {
  /** The rate of a consumer without a rate limit. */
  public static final double NO_RATE_LIMIT = Double.POSITIVE_INFINITY;

  private static final double MAX_RATE_PER_SECOND = 1_000_000;

  private final int resourceCount;
  private volatile int concurrency;
  private volatile double callsPerSecond;

  /**
   * Creates the limits with which a consumer starts.
   *
   * @param resourceCount how many resources each get the full concurrency; 1 without bulkheads
   */
  public CallLimits(int concurrency, int resourceCount, double callsPerSecond) {
    this.concurrency = concurrency;
    this.resourceCount = resourceCount;
    this.callsPerSecond = callsPerSecond;
  }

  public static int requireValidConcurrency(int calls) {
    if (calls < 1) {
      throw new IllegalArgumentException("A concurrency is at least 1, but it was " + calls);
    }
    return calls;
  }

  public static double requireValidRate(double perSecond) {
    if (!(perSecond > 0 && perSecond <= MAX_RATE_PER_SECOND)) {
      throw new IllegalArgumentException(
          "A rate limit is above 0 and at most 1,000,000 a second, but it was " + perSecond);
    }
    return perSecond;
  }

  /** The refusal of a rate limit for a consumer or listener whose messages share transactions. */
  public static IllegalStateException rateOfSharedTransactionsError(String subject) {
    return new IllegalStateException(
        subject
            + " cannot have a rate limit: its messages share transactions, which the limit would"
            + " count instead of messages. Lower its concurrency, pause it, or restart it with"
            + " messages-per-transaction=1");
  }

  /** The concurrency as the user has set it, which with bulkheads counts for each resource. */
  public int concurrency() {
    return concurrency;
  }

  /** The most running calls over all resources. */
  public int maxRunningCalls() {
    return (int) Math.min(Integer.MAX_VALUE, (long) concurrency * resourceCount);
  }

  /** The rate limit, or {@link #NO_RATE_LIMIT}. */
  public double callsPerSecond() {
    return callsPerSecond;
  }

  public OptionalDouble rateLimit() {
    double rate = callsPerSecond;
    return Double.isInfinite(rate) ? OptionalDouble.empty() : OptionalDouble.of(rate);
  }

  public void setConcurrency(int calls) {
    concurrency = calls;
  }

  public void setCallsPerSecond(double perSecond) {
    callsPerSecond = perSecond;
  }
}
