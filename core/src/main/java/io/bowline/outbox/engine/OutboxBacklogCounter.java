// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.LastMeasurement;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.store.BacklogCountInterval;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Counts the waiting messages for the health and the metrics of a relay. A long backlog is counted
 * less often than every {@link OutboxRelay#COUNTED_EVERY}. In between only its first rows are
 * counted, so that its age stays current and its end is noticed. One thread at a time calls {@link
 * #refreshCount}.
 */
final class OutboxBacklogCounter {
  /**
   * The row limit of the cheap partial counts that run between two full counts of a long backlog.
   */
  static final int PARTIAL_COUNT_LIMIT = 1_000;

  /** A count that is older than this is reported in the relay's health: 1 minute. */
  private static final Duration OUTDATED_AFTER = Duration.ofMinutes(1);

  private final OutboxStore store;
  private final LongSupplier nanoClock;
  private long nextFullCountNanos;
  private final LastMeasurement<Pending> lastCount;

  OutboxBacklogCounter(OutboxStore store, LongSupplier nanoClock) {
    this.store = store;
    this.nanoClock = nanoClock;
    this.nextFullCountNanos = nanoClock.getAsLong();
    this.lastCount = new LastMeasurement<>(new Pending(0, Duration.ZERO, 0), nanoClock);
  }

  LastMeasurement<Pending> lastCount() {
    return lastCount;
  }

  /** The problem for the relay's health if the last count is outdated; otherwise empty. */
  Optional<String> healthProblem() {
    return lastCount.age().compareTo(OUTDATED_AFTER) > 0
        ? Optional.of(
            "The store has not counted the waiting messages for over a minute: check that it"
                + " answers")
        : Optional.empty();
  }

  Pending refreshCount() {
    lastCount.set(countInStore());
    return lastCount.value();
  }

  private Pending countInStore() {
    long now = nanoClock.getAsLong();
    if (now - nextFullCountNanos >= 0) {
      Pending all = store.pending();
      nextFullCountNanos = now + BacklogCountInterval.pauseNanos(all.rows() + all.parked());
      return all;
    }
    Pending first = store.pending(PARTIAL_COUNT_LIMIT);
    if (first.rows() != PARTIAL_COUNT_LIMIT) {
      nextFullCountNanos = now;
    }
    return new Pending(
        estimateTotal(first.rows(), lastCount.value().rows()),
        first.oldest(),
        (int) estimateTotal(first.parked(), lastCount.value().parked()));
  }

  private static long estimateTotal(long partialCount, long previousTotal) {
    return partialCount == PARTIAL_COUNT_LIMIT
        ? Math.max(partialCount, previousTotal)
        : partialCount;
  }
}
