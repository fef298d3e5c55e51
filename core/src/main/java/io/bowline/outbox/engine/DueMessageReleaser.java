// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.LastMeasurement;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Releases scheduled messages into their outbox for sending when they are due, and counts those
 * that are still scheduled. One thread at a time calls {@link #releaseDueScheduledBatch}; the rest
 * is thread-safe.
 */
final class DueMessageReleaser {

  /** The interval between calls of {@link #releaseDueScheduledBatch} that release no message. */
  static final Duration IDLE_PAUSE = Duration.ofMillis(500);

  /** The limit of a count of scheduled messages: reading a million slows sending noticeably. */
  private static final long MAX_COUNTED_MESSAGES = 100_000;

  private static final long COUNT_INTERVAL_NANOS = OutboxRelay.COUNTED_EVERY.toNanos();

  private final String outboxLabel;
  private final OutboxStore store;
  private final LongSupplier nanoClock;
  private final ThrottledLog throttledLog = new ThrottledLog(OutboxRelay.class);
  private long nextCountNanos;
  private final LastMeasurement<Long> scheduledCount;
  private final LastMeasurement<Duration> oldestOverdueBy;
  private volatile @Nullable String failureReason;

  DueMessageReleaser(String outboxLabel, OutboxStore store, LongSupplier nanoClock) {
    this.outboxLabel = outboxLabel;
    this.store = store;
    this.nanoClock = nanoClock;
    this.nextCountNanos = nanoClock.getAsLong();
    this.scheduledCount = new LastMeasurement<>(0L, nanoClock);
    this.oldestOverdueBy = new LastMeasurement<>(Duration.ZERO, nanoClock);
  }

  /**
   * Moves a batch of due scheduled messages into the outbox, and returns whether there were any.
   * Never throws.
   */
  boolean releaseDueScheduledBatch() {
    boolean released = false;
    try {
      oldestOverdueBy.set(store.overdue());
      released = !oldestOverdueBy.value().isZero() && store.releaseDue() > 0;
      recountIfDue();
      failureReason = null;
    } catch (RuntimeException | Error thrown) {
      failureReason =
          thrown instanceof UnreadableTable table
              ? "Scheduled messages are not released, since " + table.summary()
              : "Scheduled messages cannot be read or released, see the log: "
                  + thrown.getClass().getName();
      throttledLog.warn(
          "Scheduled messages of outbox {} could not be read or released; it is retried, and"
              + " nothing is lost",
          outboxLabel,
          thrown);
    }
    return released;
  }

  private void recountIfDue() {
    long now = nanoClock.getAsLong();
    if (now - nextCountNanos >= 0) {
      nextCountNanos = now + COUNT_INTERVAL_NANOS; // a failed count also waits this long
      scheduledCount.set(store.countScheduled(MAX_COUNTED_MESSAGES));
    }
  }

  double scheduledCount() {
    return scheduledCount.currentOrNaN(Long::doubleValue);
  }

  double overdueSeconds() {
    return oldestOverdueBy.currentOrNaN(late -> late.toMillis() / 1_000.0);
  }

  /** The problems of scheduled messages for the relay's health: a failure or a late release. */
  List<String> healthProblems(Duration warnAfter) {
    List<String> reasons = new ArrayList<>();
    String failed = failureReason;
    if (failed != null) {
      reasons.add(failed);
    }
    Duration late = oldestOverdueBy.value();
    if (late.compareTo(warnAfter) > 0) {
      reasons.add(
          "A scheduled message is overdue by "
              + late
              + ": check that relays have scheduling turned on, that the outbox drains, and that no"
              + " open transaction locks the message or its key");
    }
    return reasons;
  }
}
