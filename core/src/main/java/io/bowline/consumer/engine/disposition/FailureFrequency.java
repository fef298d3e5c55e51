// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Distinguishes a few bad messages from an outage that spares some calls, by a cumulative sum
 * (CUSUM) of a consumer's outcomes. If 5 % of the messages fail, the sum stays low. If 30 % do, it
 * passes its limit after about ten failures. Thread-safe.
 */
final class FailureFrequency {
  /** How many successes outweigh a message that begins to fail. */
  private static final int FAILURE_WEIGHT = 6;

  private static final int LIMIT = 5 * FAILURE_WEIGHT;

  /** Capped, so that a long outage is soon forgotten. */
  private static final int MAX_SUM = 2 * LIMIT;

  private final AtomicInteger sum = new AtomicInteger();

  void countFailingMessage() {
    sum.updateAndGet(before -> Math.min(before + FAILURE_WEIGHT, MAX_SUM));
  }

  void countSuccesses(int messages) {
    if (sum.get() > 0) {
      sum.updateAndGet(before -> Math.max(before - messages, 0));
    }
  }

  boolean isLow() {
    return sum.get() <= LIMIT;
  }
}
