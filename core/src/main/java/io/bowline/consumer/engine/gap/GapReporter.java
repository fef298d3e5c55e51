// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.GapListener;
import io.bowline.gap.Silence;
import io.bowline.gap.engine.GapDetector;
import io.bowline.gap.engine.GapEvent;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports what a detector finds: to the log, the listener, the metrics and {@link OpenGapView}. */
final class GapReporter {
  private static final Logger log = LoggerFactory.getLogger(GapReporter.class);

  /** How often the list of open gaps that other threads read is updated: 100 ms. */
  private static final long VIEW_UPDATE_INTERVAL_MILLIS = 100;

  /** How long a closing consumer waits for its listener: 5 s. */
  private static final Duration LISTENER_DRAIN_TIMEOUT = Duration.ofSeconds(5);

  /** The calls of the listener that have not ended. */
  private final Queue<ListenerCall> pendingListenerCalls = new ConcurrentLinkedQueue<>();

  private final @Nullable GapListener listener;
  private final HandlerThreadPool threads;
  private final GapMeters meters;
  private final OpenGapView view;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private long changeCountAtViewUpdate;
  private long viewUpdatedAtMillis;

  GapReporter(
      @Nullable GapListener listener,
      HandlerThreadPool threads,
      GapMeters meters,
      OpenGapView view) {
    this.listener = listener;
    this.threads = threads;
    this.meters = meters;
    this.view = view;
  }

  void report(GapEvent news) {
    switch (news) {
      case GapEvent.GapFound found -> {
        log.warn("Missing numbers: {}", found.gap());
        countAndNotifyListener(found.gap());
      }
      case GapEvent.GapChanged changed -> reportChangedGap(changed.gap());
      case GapEvent.NumbersUnchecked unchecked -> reportUncheckedNumbers(unchecked);
      case GapEvent.ChainStateExpired forgotten -> reportForgottenEpoch(forgotten);
      case GapEvent.GapEvicted dropped -> reportDroppedGap(dropped);
    }
  }

  private void reportChangedGap(Gap gap) {
    if (gap.state() == State.GAP) {
      log.info("A further key of a reported gap is known: {}", gap);
      GapListener to = listener;
      if (to != null) {
        callListenerAsync(() -> to.onChange(gap), gap);
      }
      return;
    }
    // A dismissal is logged elsewhere, with its reason.
    if (gap.state() != State.DISMISSED) {
      log.info("No longer missing: {}", gap);
    }
    countAndNotifyListener(gap);
  }

  private void reportUncheckedNumbers(GapEvent.NumbersUnchecked numbers) {
    meters.countUncheckedNumbers(numbers.absentCount());
    throttledLog.warn(
        "Not checked for loss: {} of the numbers {} to {} of {} had not arrived when checking"
            + " began. They may be late, or stored before the first message that this member"
            + " received",
        numbers.absentCount(),
        numbers.first(),
        numbers.last(),
        LogSafeText.formatText(numbers.chain()));
  }

  private void reportForgottenEpoch(GapEvent.ChainStateExpired run) {
    meters.countUncheckedNumbers(1); // the count of absent numbers is unknown
    throttledLog.warn(
        "Not checked for loss: the numbers before {} of {}. Nothing is known of this run of the"
            + " producer, whose state may have been removed after many newer runs",
        run.number(),
        LogSafeText.formatText(run.chain()));
  }

  private void reportDroppedGap(GapEvent.GapEvicted dropped) {
    if (!dropped.isStillInStore() && dropped.gap().state() == State.SUSPECT) {
      meters.countUncheckedNumbers(OpenGapView.countMissingNumbers(dropped.gap()));
    }
    throttledLog.warn(
        "Too many gaps are open, so this consumer no longer lists {}. {} Dismiss the gaps that"
            + " are dealt with",
        dropped.gap(),
        dropped.isStillInStore() ? "The gap store still has it." : "No gap store has it either.");
  }

  /** Counts a gap in the metrics and notifies the gap listener, without logging it. */
  void countAndNotifyListener(Gap gap) {
    meters.countGap(gap);
    GapListener to = listener;
    if (to != null) {
      boolean named = gap.state() == State.GAP;
      callListenerAsync(named ? () -> to.onGap(gap) : () -> to.onChange(gap), gap);
    }
  }

  /** Reports a producer that stopped without being closed. */
  void report(Silence silence) {
    log.warn("A producer stopped without being closed: {}", LogSafeText.formatText(silence));
    GapListener to = listener;
    if (to != null) {
      callListenerAsync(() -> to.onSilence(silence), silence);
    }
  }

  private void callListenerAsync(Runnable listener, Record event) {
    ListenerCall call = new ListenerCall(listener, event);
    pendingListenerCalls.add(call);
    threads.execute(call);
  }

  /** One call of the listener, made by the first thread that gets to it. */
  private final class ListenerCall implements Runnable {
    private final Runnable listener;
    private final Record event;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CountDownLatch completion = new CountDownLatch(1);

    ListenerCall(Runnable listener, Record event) {
      this.listener = listener;
      this.event = event;
    }

    @Override
    public void run() {
      if (!started.compareAndSet(false, true)) {
        return;
      }
      try {
        listener.run();
      } catch (RuntimeException failure) {
        log.warn("The gap listener failed on {}", event, failure);
      } finally {
        pendingListenerCalls.remove(this);
        completion.countDown();
      }
    }
  }

  /**
   * Completes the calls of the listener before the handler threads are stopped. They get a thread
   * of their own, since all handlers may hang.
   */
  void finishListenerCalls() {
    List<ListenerCall> open = List.copyOf(pendingListenerCalls);
    if (!open.isEmpty()) {
      threads.runOnExtraThreadAndWait(
          () -> open.forEach(ListenerCall::run),
          open.stream().map(call -> call.completion).toList(),
          LISTENER_DRAIN_TIMEOUT);
    }
  }

  /** Updates the view if the open gaps have changed. */
  void updateView(GapDetector detector, long nowMillis) {
    if (detector.changeCount() != changeCountAtViewUpdate
        && nowMillis - viewUpdatedAtMillis >= VIEW_UPDATE_INTERVAL_MILLIS) {
      changeCountAtViewUpdate = detector.changeCount();
      viewUpdatedAtMillis = nowMillis;
      view.setSequenceGaps(detector.openGaps());
    }
  }

  void clearView() {
    changeCountAtViewUpdate = 0; // the next subscription has a new detector
    view.setSequenceGaps(List.of());
  }
}
