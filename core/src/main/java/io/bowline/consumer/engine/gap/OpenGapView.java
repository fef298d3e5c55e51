// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.Gap.State;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The open gaps for other threads, and the dismissals that the polling thread is to carry out.
 * Thread-safe.
 */
public final class OpenGapView {
  /** The most gaps that are listed: reported ones before suspected ones, the oldest first. */
  static final int MAX_LISTED_GAPS = 1_000;

  /** The most dismissals that may wait. */
  static final int MAX_PENDING_DISMISSALS = 1_000;

  private static final GapSnapshot EMPTY_SNAPSHOT =
      new GapSnapshot(List.of(), 0, 0, Long.MAX_VALUE);

  private final Clock clock;
  private final Queue<DismissalRequest> pendingDismissals = new ConcurrentLinkedQueue<>();
  private final AtomicInteger pendingDismissalCount = new AtomicInteger();
  private volatile GapSnapshot snapshot = EMPTY_SNAPSHOT;
  private volatile boolean closed;

  /**
   * The open gaps in the numbers of producers. Like {@link #brokerLosses}, confined to the polling
   * thread.
   */
  private List<Gap> sequenceGaps = List.of();

  private List<Gap> brokerLosses = List.of();

  /** The open gaps and their totals at one moment. The time is in milliseconds since 1970. */
  private record GapSnapshot(
      List<Gap> gaps, long suspectedCount, long missingCount, long oldestSinceMillis) {}

  /**
   * A requested dismissal. The future is completed on another thread than the polling thread, which
   * must not run dependent stages.
   *
   * @param isRequeued whether it has found the gap open before, and may have been saved since
   */
  record DismissalRequest(
      Gap gap, String reason, CompletableFuture<Dismissal> answer, boolean isRequeued) {
    DismissalRequest(Gap gap, String reason, CompletableFuture<Dismissal> answer) {
      this(gap, reason, answer, false);
    }

    void complete(Dismissal outcome) {
      answer.completeAsync(() -> outcome);
    }

    void completeExceptionally(RuntimeException failure) {
      var _ =
          answer.completeAsync(() -> {
            throw failure;
          });
    }
  }

  public OpenGapView(Clock clock) {
    this.clock = clock;
  }

  /** Sets the open gaps in the numbers of producers. */
  void setSequenceGaps(List<Gap> openGaps) {
    sequenceGaps = openGaps;
    rebuildSnapshot();
  }

  /** Sets the open losses that the broker revealed, which are listed first. */
  void setBrokerLosses(List<Gap> openLosses) {
    brokerLosses = openLosses;
    rebuildSnapshot();
  }

  private void rebuildSnapshot() {
    List<Gap> open = new ArrayList<>(brokerLosses);
    open.addAll(sequenceGaps);
    long suspects = 0;
    long missing = 0;
    long oldest = Long.MAX_VALUE;
    for (Gap gap : open) {
      if (gap.state() == State.GAP) {
        missing += countMissingNumbers(gap);
        oldest = Math.min(oldest, gap.since().toEpochMilli());
      } else {
        suspects += countMissingNumbers(gap);
      }
    }
    List<Gap> first = List.copyOf(open.subList(0, Math.min(open.size(), MAX_LISTED_GAPS)));
    snapshot = new GapSnapshot(first, suspects, missing, oldest);
  }

  /** The count of missing numbers of a gap: of its lane, or else of its keys, or else 1. */
  static long countMissingNumbers(Gap gap) {
    return gap.from() > 0
        ? gap.to() - gap.from() + 1
        : Math.max(1, gap.keys().stream().mapToLong(OpenGapView::countMissingNumbers).sum());
  }

  private static long countMissingNumbers(KeyNumbers key) {
    return key.to() - key.from() + 1;
  }

  /** Queues a dismissal again, whose change may not be saved. Called by the polling thread. */
  void requeueDismissal(DismissalRequest dismissal) {
    pendingDismissalCount.incrementAndGet();
    pendingDismissals.add(
        new DismissalRequest(dismissal.gap, dismissal.reason, dismissal.answer, true));
  }

  public List<Gap> gaps() {
    return snapshot.gaps;
  }

  double suspectedMessageCount() {
    return snapshot.suspectedCount;
  }

  double missingMessageCount() {
    return snapshot.missingCount;
  }

  /** The age of the oldest gap; 0 without one. */
  double oldestGapAgeSeconds() {
    long oldest = snapshot.oldestSinceMillis;
    return oldest == Long.MAX_VALUE ? 0 : Math.max(0, clock.millis() - oldest) / 1_000.0;
  }

  /** Asks the polling thread to dismiss a gap. */
  public CompletableFuture<Dismissal> requestDismissal(Gap gap, String reason) {
    if (pendingDismissalCount.incrementAndGet() > MAX_PENDING_DISMISSALS) {
      pendingDismissalCount.decrementAndGet();
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "Dismissing "
                  + gap
                  + ": "
                  + MAX_PENDING_DISMISSALS
                  + " dismissals wait for the polling thread already. Wait for those first"));
    }
    CompletableFuture<Dismissal> answer = new CompletableFuture<>();
    pendingDismissals.add(new DismissalRequest(gap, reason, answer));
    if (closed) {
      close();
    }
    return answer;
  }

  /** Takes the next requested dismissal; null if there is none. */
  @Nullable DismissalRequest pollDismissal() {
    DismissalRequest next = pendingDismissals.poll();
    if (next != null) {
      pendingDismissalCount.decrementAndGet();
    }
    return next;
  }

  /** Empties the view and refuses the pending dismissals, because the consumer is closed. */
  public void close() {
    closed = true;
    snapshot = EMPTY_SNAPSHOT;
    for (DismissalRequest left = pollDismissal(); left != null; left = pollDismissal()) {
      left.complete(Dismissal.NOT_HELD);
    }
  }
}
