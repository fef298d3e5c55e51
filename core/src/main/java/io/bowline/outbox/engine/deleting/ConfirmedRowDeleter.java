// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import io.bowline.outbox.LaneLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the confirmed rows of all lanes together, in one transaction at a time. Deletions run on
 * the pool of the lanes, without a timer: {@code RelayReadLoop} calls {@link #startIfDue} for a
 * deletion that was postponed. After a failure, each lane adds its rows again. Thread-safe.
 */
public final class ConfirmedRowDeleter {
  /** The interval of deletions under steady traffic, and after a failure: 250 ms. */
  private static final Duration DELETION_INTERVAL = Duration.ofMillis(250);

  private final SentLaneNumberRecorder laneNumberRecorder;
  private final Executor threads;
  private final LongSupplier nanoClock;
  private final LongConsumer durationListener;
  private final TransactionRateLimiter rateLimiter;
  private List<LaneDeletion> pendingLaneDeletions = new ArrayList<>();
  private volatile long retryAtNanos;
  private boolean skipsNextInterval;
  private boolean deletionRunning;

  /**
   * @param durationListener receives the nanoseconds that each deletion took
   */
  public ConfirmedRowDeleter(
      SentLaneNumberRecorder laneNumberRecorder,
      Executor threads,
      LongSupplier nanoClock,
      LongConsumer durationListener) {
    this.laneNumberRecorder = laneNumberRecorder;
    this.threads = threads;
    this.nanoClock = nanoClock;
    this.durationListener = durationListener;
    this.rateLimiter = new TransactionRateLimiter(DELETION_INTERVAL, nanoClock.getAsLong());
    this.retryAtNanos = nanoClock.getAsLong();
  }

  /**
   * Confirmed rows of a lane.
   *
   * @param messageIdsByRow the message ids by row id
   */
  public record LaneDeletion(
      LaneLease lease, Map<Long, String> messageIdsByRow, DeletionListener listener) {}

  /** Receives the result of a deletion. */
  @FunctionalInterface
  public interface DeletionListener {
    /**
     * Called when the deleting transaction has ended.
     *
     * @param stillOwnsLease whether this relay still has the lane; if not, nothing was deleted
     * @param failure of the store, after which it is unknown whether the messages were deleted;
     *     null for none
     */
    void onDeletionEnded(boolean stillOwnsLease, @Nullable Throwable failure);
  }

  public synchronized void add(LaneDeletion confirmedRowsOfLane) {
    pendingLaneDeletions.add(confirmedRowsOfLane);
    startIfDue();
  }

  /** Deletes the waiting rows without the usual interval, for a lane that is blocked by them. */
  public synchronized void deleteWithoutDelay() {
    skipsNextInterval = !pendingLaneDeletions.isEmpty();
    startIfDue();
  }

  /** Whether rows await deletion; if so, the reader calls {@link #startIfDue} at intervals. */
  public synchronized boolean hasRowsToDelete() {
    return !pendingLaneDeletions.isEmpty();
  }

  public synchronized void startIfDue() {
    long now = nanoClock.getAsLong();
    boolean due =
        now - retryAtNanos >= 0
            && (skipsNextInterval || now - rateLimiter.nextTransactionNanos() >= 0);
    if (!deletionRunning && hasRowsToDelete() && due) {
      deletionRunning = true;
      threads.execute(this::runDeletion);
    }
  }

  private void runDeletion() {
    try {
      deleteAndNotify(takePendingDeletions());
    } finally {
      endDeletion();
    }
  }

  private synchronized List<LaneDeletion> takePendingDeletions() {
    if (!skipsNextInterval) {
      rateLimiter.recordTransaction(nanoClock.getAsLong());
    }
    skipsNextInterval = false;
    List<LaneDeletion> taken = pendingLaneDeletions;
    pendingLaneDeletions = new ArrayList<>();
    return taken;
  }

  private synchronized void endDeletion() {
    deletionRunning = false;
    startIfDue();
  }

  private void deleteAndNotify(List<LaneDeletion> parts) {
    Set<LaneLease> lost;
    try {
      Map<LaneLease, Map<Long, String>> all = new HashMap<>();
      for (LaneDeletion part : parts) {
        all.computeIfAbsent(part.lease, _ -> new HashMap<>()).putAll(part.messageIdsByRow);
      }
      long begun = nanoClock.getAsLong();
      lost = laneNumberRecorder.recordNumbersAndDeleteRows(all);
      durationListener.accept(nanoClock.getAsLong() - begun);
    } catch (RuntimeException | Error failure) {
      retryAtNanos = nanoClock.getAsLong() + DELETION_INTERVAL.toNanos();
      parts.forEach(part -> part.listener.onDeletionEnded(true, failure));
      return;
    }
    parts.forEach(part -> part.listener.onDeletionEnded(!lost.contains(part.lease), null));
  }
}
