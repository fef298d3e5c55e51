// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.flow.ProducerFlow;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The periodic work of a producer: ends sends whose time is over, and lowers limits that are not
 * used. It stops while the producer is idle. Thread-safe.
 */
public final class SendChecks {
  /**
   * A deadline brings the next check forward, to no less than the interval divided by this number.
   */
  private static final int SOONEST_PART = 16;

  private final SendDispatcher dispatcher;
  private final TopicLanes topics;
  private final long interval;
  private final AtomicBoolean planned = new AtomicBoolean();
  private long agedAt;

  public SendChecks(TopicLanes topics) {
    this.topics = topics;
    dispatcher = topics.dispatcher;
    interval = dispatcher.times.checkInterval();
  }

  /** Starts the periodic checks unless they run; called for each send that enters the window. */
  public void start() {
    scheduleCheck(interval);
  }

  private void scheduleCheck(long delay) {
    if (!planned.get() && planned.compareAndSet(false, true)) {
      dispatcher.threads.after(delay, this::checkAndReschedule);
    }
  }

  private void checkAndReschedule() {
    long delay = interval;
    try {
      delay = Math.max(interval / SOONEST_PART, checkSendsAndLimits(dispatcher.clock.nanos()));
    } finally {
      planned.set(false);
      if (dispatcher.outcomes.window.messages() > 0 || !limitsAreRested()) {
        scheduleCheck(delay);
      }
    }
  }

  /** Returns the time until the next check. */
  private long checkSendsAndLimits(long now) {
    ProducerFlow.Progress progress = dispatcher.flow.check(now);
    Set<LaneSend.Lane> lanes = new LinkedHashSet<>(topics.used().toList());
    long next = interval;
    for (LaneSend send : dispatcher.outcomes.open()) {
      LaneSend.Lane lane = send.lane();
      lanes.add(lane); // its topic may have fewer lanes by now
      next = Math.min(next, lane.expireAttempt(send, progress, now));
    }
    lanes.forEach(lane -> lane.expireWaitingSends(now));
    long periods = (now - agedAt) / interval;
    if (periods > 0) {
      agedAt = now;
      long peak = 0;
      for (LaneSend.Lane lane : lanes) {
        peak += lane.decayLimit(periods);
      }
      dispatcher.flow.age(peak, periods);
    }
    return next;
  }

  private boolean limitsAreRested() {
    return dispatcher.flow.isRested() && topics.used().allMatch(lane -> lane.flow.isRested());
  }
}
