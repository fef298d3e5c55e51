// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UnreadableTable;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the scheduled messages of an outbox when they are due, and counts the others. One thread
 * at a time calls {@link #release}; the rest is thread-safe.
 */
final class DueReleases {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** The interval between calls of {@link #release} that release no message. */
  static final Duration PAUSE = Duration.ofMillis(500);

  /** The limit of a count of scheduled messages: reading a million slows sending noticeably. */
  private static final long MOST_COUNTED = 100_000;

  private static final long COUNTED_NANOS = OutboxRelay.COUNTED_EVERY.toNanos();

  private final OutboxStore store;
  private final LongSupplier nanos;
  private final OncePerMinute warnings = new OncePerMinute();
  private long countAt;
  private volatile long count;
  private volatile Duration overdue = Duration.ZERO;
  private volatile @Nullable String failure;

  DueReleases(OutboxStore store, LongSupplier nanos) {
    this.store = store;
    this.nanos = nanos;
    this.countAt = nanos.getAsLong();
  }

  /** Releases a batch of due messages, and returns whether there were any. Never throws. */
  boolean release() {
    boolean released = false;
    try {
      overdue = store.overdue();
      released = !overdue.isZero() && store.releaseDue() > 0;
      countIfOld();
      failure = null;
    } catch (RuntimeException | Error thrown) {
      failure =
          thrown instanceof UnreadableTable table
              ? "Scheduled messages are not released, since " + table.summary()
              : "Scheduled messages cannot be read or released, see the log: "
                  + thrown.getClass().getName();
      if (warnings.allows("release")) {
        log.warn(
            "Scheduled messages of outbox {} could not be read or released; it is retried, and"
                + " nothing is lost. Logged at most once a minute",
            store.name(),
            thrown);
      }
    }
    return released;
  }

  private void countIfOld() {
    long now = nanos.getAsLong();
    if (now - countAt >= 0) {
      countAt = now + COUNTED_NANOS; // a failed count also waits this long
      count = store.countScheduled(MOST_COUNTED);
    }
  }

  long count() {
    return count;
  }

  Duration overdue() {
    return overdue;
  }

  /** The problems of scheduled messages for the relay's health: a failure or a late release. */
  List<String> reasons(Duration warnAfter) {
    List<String> reasons = new ArrayList<>();
    String failed = failure;
    if (failed != null) {
      reasons.add(failed);
    }
    Duration late = overdue;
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
