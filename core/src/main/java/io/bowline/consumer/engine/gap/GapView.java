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
public final class GapView {
  /** The most gaps that are listed: reported ones before suspected ones, the oldest first. */
  static final int MAX_SHOWN = 1_000;

  /** The most dismissals that may wait. */
  static final int MAX_ASKED = 1_000;

  private static final Shown NOTHING = new Shown(List.of(), 0, 0, Long.MAX_VALUE);

  private final Clock clock;
  private final Queue<Asked> asked = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waiting = new AtomicInteger();
  private volatile Shown shown = NOTHING;
  private volatile boolean closed;

  /**
   * The open gaps in the numbers of producers. Like {@link #losses}, confined to the polling
   * thread.
   */
  private List<Gap> numbered = List.of();

  private List<Gap> losses = List.of();

  /** One state of the view. Its time is in milliseconds since 1970. */
  private record Shown(List<Gap> gaps, long suspects, long missing, long oldest) {}

  /**
   * A requested dismissal. The future is completed on another thread than the polling thread, which
   * must not run dependent stages.
   *
   * @param repeated whether it has found the gap open before, and may have been saved since
   */
  record Asked(Gap gap, String reason, CompletableFuture<Dismissal> answer, boolean repeated) {
    Asked(Gap gap, String reason, CompletableFuture<Dismissal> answer) {
      this(gap, reason, answer, false);
    }

    void became(Dismissal what) {
      answer.completeAsync(() -> what);
    }

    void failed(RuntimeException failure) {
      var unused =
          answer.completeAsync(
              () -> {
                throw failure;
              });
    }
  }

  public GapView(Clock clock) {
    this.clock = clock;
  }

  /** Sets the open gaps in the numbers of producers. */
  void show(List<Gap> open) {
    numbered = open;
    showAll();
  }

  /** Sets the open losses that the broker revealed, which are listed first. */
  void showLosses(List<Gap> open) {
    losses = open;
    showAll();
  }

  private void showAll() {
    List<Gap> open = new ArrayList<>(losses);
    open.addAll(numbered);
    long suspects = 0;
    long missing = 0;
    long oldest = Long.MAX_VALUE;
    for (Gap gap : open) {
      if (gap.state() == State.GAP) {
        missing += numbers(gap);
        oldest = Math.min(oldest, gap.since().toEpochMilli());
      } else {
        suspects += numbers(gap);
      }
    }
    List<Gap> first = List.copyOf(open.subList(0, Math.min(open.size(), MAX_SHOWN)));
    shown = new Shown(first, suspects, missing, oldest);
  }

  /** The count of missing numbers of a gap: of its lane, or else of its keys, or else 1. */
  static long numbers(Gap gap) {
    return gap.from() > 0
        ? gap.to() - gap.from() + 1
        : Math.max(1, gap.keys().stream().mapToLong(GapView::numbers).sum());
  }

  private static long numbers(KeyNumbers key) {
    return key.to() - key.from() + 1;
  }

  /** Queues a dismissal again, whose change may not be saved. Called by the polling thread. */
  void repeat(Asked dismissal) {
    waiting.incrementAndGet();
    asked.add(new Asked(dismissal.gap, dismissal.reason, dismissal.answer, true));
  }

  public List<Gap> gaps() {
    return shown.gaps;
  }

  double suspects() {
    return shown.suspects;
  }

  double missing() {
    return shown.missing;
  }

  /** The age of the oldest gap; 0 without one. */
  double oldestSeconds() {
    long oldest = shown.oldest;
    return oldest == Long.MAX_VALUE ? 0 : Math.max(0, clock.millis() - oldest) / 1_000.0;
  }

  /** Asks the polling thread to dismiss a gap. */
  public CompletableFuture<Dismissal> dismiss(Gap gap, String reason) {
    if (waiting.incrementAndGet() > MAX_ASKED) {
      waiting.decrementAndGet();
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "Dismissing "
                  + gap
                  + ": "
                  + MAX_ASKED
                  + " dismissals wait for the polling thread already. Wait for those first"));
    }
    CompletableFuture<Dismissal> answer = new CompletableFuture<>();
    asked.add(new Asked(gap, reason, answer));
    if (closed) {
      close();
    }
    return answer;
  }

  /** Takes the next requested dismissal; null if there is none. */
  @Nullable Asked next() {
    Asked next = asked.poll();
    if (next != null) {
      waiting.decrementAndGet();
    }
    return next;
  }

  /** Empties the view and refuses the pending dismissals, because the consumer is closed. */
  public void close() {
    closed = true;
    shown = NOTHING;
    for (Asked left = next(); left != null; left = next()) {
      left.became(Dismissal.NOT_HELD);
    }
  }
}
