// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import java.time.Duration;

/**
 * Spaces the transactions of steady traffic, so that each serves many rows. After a quiet time,
 * some may follow each other at once. Times are nanoseconds of one steady clock. Not thread-safe.
 */
public final class TransactionRateLimiter {
  /** How many transactions may run without a pause after a quiet time. */
  private static final int MAX_BURST_TRANSACTIONS = 8;

  private final long intervalNanos;
  private long nextTransactionNanos;

  public TransactionRateLimiter(Duration interval, long nowNanos) {
    this.intervalNanos = interval.toNanos();
    this.nextTransactionNanos = nowNanos - MAX_BURST_TRANSACTIONS * this.intervalNanos;
  }

  /** When the next transaction may begin. */
  public long nextTransactionNanos() {
    return nextTransactionNanos;
  }

  /** Records a transaction, which delays the next one by the interval. */
  public void recordTransaction(long nowNanos) {
    long earliest = nowNanos - MAX_BURST_TRANSACTIONS * intervalNanos;
    nextTransactionNanos =
        (nextTransactionNanos - earliest > 0 ? nextTransactionNanos : earliest) + intervalNanos;
  }

  /** Adds to the interval after the last recorded transaction. */
  public void delayNextTransaction(long nanos) {
    nextTransactionNanos += nanos;
  }
}
