// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.flow.ProducerInFlightLimiter;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The periodic work of a producer: ends sends whose time is over, and lowers limits that are not
 * used. It stops while the producer is idle. Thread-safe.
 */
public final class PeriodicSendCheck {
  /**
   * A deadline brings the next check forward, to no less than the interval divided by this number.
   */
  private static final int MIN_DELAY_DIVISOR = 16;

  private final SendDispatcher dispatcher;
  private final ProducerTopicRegistry topics;
  private final long intervalNanos;
  private final AtomicBoolean checkScheduled = new AtomicBoolean();
  private long lastLimitDecayNanos;

  public PeriodicSendCheck(ProducerTopicRegistry topics) {
    this.topics = topics;
    dispatcher = topics.dispatcher;
    intervalNanos = dispatcher.timeLimits.checkIntervalNanos();
  }

  /** Starts the periodic checks unless they run; called for each send that enters the window. */
  public void start() {
    scheduleCheck(intervalNanos);
  }

  private void scheduleCheck(long delayNanos) {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      dispatcher.threads.runAfter(delayNanos, this::checkAndReschedule);
    }
  }

  private void checkAndReschedule() {
    long delay = intervalNanos;
    try {
      delay =
          Math.max(
              intervalNanos / MIN_DELAY_DIVISOR,
              expireSendsAndDecayLimits(dispatcher.clock.nanos()));
    } finally {
      checkScheduled.set(false);
      if (dispatcher.outcomes.window.messages() > 0 || !areAllAtIdleLimit()) {
        scheduleCheck(delay);
      }
    }
  }

  /** Returns the time until the next check. */
  private long expireSendsAndDecayLimits(long nowNanos) {
    ProducerInFlightLimiter.ConfirmProgress progress =
        dispatcher.inFlightLimiter.takeProgressSinceCheck(nowNanos);
    Set<LaneSend.OwningLane> lanes = new LinkedHashSet<>(topics.lanesInUse().toList());
    long next = intervalNanos;
    for (LaneSend send : dispatcher.outcomes.unresolvedSends()) {
      LaneSend.OwningLane lane = send.lane();
      lanes.add(lane); // its topic may have fewer lanes by now
      next = Math.min(next, lane.expireAttemptIfOverdue(send, progress, nowNanos));
    }
    lanes.forEach(lane -> lane.expireWaitingSends(nowNanos));
    long periods = (nowNanos - lastLimitDecayNanos) / intervalNanos;
    if (periods > 0) {
      lastLimitDecayNanos = nowNanos;
      long peak = 0;
      for (LaneSend.OwningLane lane : lanes) {
        peak += lane.decayInFlightLimit(periods);
      }
      dispatcher.inFlightLimiter.decayUnusedLimit(peak, periods);
    }
    return next;
  }

  private boolean areAllAtIdleLimit() {
    return dispatcher.inFlightLimiter.isAtIdleLimit()
        && topics.lanesInUse().allMatch(lane -> lane.inFlightLimiter.isAtIdleLimit());
  }
}
