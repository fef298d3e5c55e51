// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import java.time.Duration;

/**
 * Spaces the transactions of steady traffic, so that each serves many rows. After a quiet time,
 * some may follow each other at once. Times are nanoseconds of one steady clock. Not thread-safe.
 */
public final class BatchPace {
  /** How many transactions may run without a pause after a quiet time. */
  private static final int MAX_BURST = 8;

  private final long intervalNanos;
  private long dueAtNanos;

  public BatchPace(Duration interval, long now) {
    this.intervalNanos = interval.toNanos();
    this.dueAtNanos = now - MAX_BURST * this.intervalNanos;
  }

  /** When the next transaction may begin. */
  public long dueAtNanos() {
    return dueAtNanos;
  }

  /** Records a transaction, which delays the next one by the interval. */
  public void recordTransaction(long now) {
    long earliest = now - MAX_BURST * intervalNanos;
    dueAtNanos = (dueAtNanos - earliest > 0 ? dueAtNanos : earliest) + intervalNanos;
  }
}
