// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.flow.AdaptiveInFlightLimit.DelayThresholds;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits what all lanes together have handed to the transport, since they share a link. Lanes that
 * find no room queue for send permits, each of which allows one message. Thread-safe.
 */
public final class ProducerInFlightLimiter {
  /** The limit at the start: a link of 10 KiB/s carries it within the default confirm timeout. */
  private static final SendWindowLimits INITIAL_LIMIT = new SendWindowLimits(128, 256 << 10);

  /** The lanes of a topic share the initial limit, but each starts with at least this. */
  private static final SendWindowLimits MIN_INITIAL_LANE_LIMIT = new SendWindowLimits(16, 32 << 10);

  /**
   * After granting this many send permits to waiting lanes, the progress thread does its other
   * work.
   */
  private static final int MAX_PERMITS_PER_TASK = 256;

  final SteadyClock clock;
  final Executor progressExecutor;
  private final SendWindowLimits window;
  private final DelayThresholds laneDelayThresholds;
  private final AdaptiveInFlightLimit limit;

  /** The attempts without an answer. */
  private final MessageLoadCounter inFlight = new MessageLoadCounter();

  private final Queue<LaneInFlightLimiter> lanesAwaitingPermit = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waitingLaneCount = new AtomicInteger();
  private final AtomicBoolean permitGrantScheduled = new AtomicBoolean();

  /**
   * The time of the last {@link #takeProgressSinceCheck}: a coarse clock that costs a confirm
   * nothing.
   */
  private volatile long lastCheckNanos;

  private ConfirmProgress progressSinceCheck = ConfirmProgress.NONE;

  /**
   * Confirms of attempts that were in flight at a check.
   *
   * @param oldestAttemptNanos when the oldest of these attempts began
   * @param lastConfirmNanos when the last of the confirms arrived
   */
  public record ConfirmProgress(long oldestAttemptNanos, long lastConfirmNanos) {
    static final ConfirmProgress NONE = new ConfirmProgress(Long.MAX_VALUE, 0);
  }

  /**
   * Starts with the initial limit.
   *
   * @param confirmTimeoutNanos the confirm timeout, in nanoseconds
   * @param progressExecutor runs the tasks that let waiting lanes send, one at a time
   */
  public ProducerInFlightLimiter(
      SendWindowLimits window,
      long confirmTimeoutNanos,
      SteadyClock clock,
      Executor progressExecutor) {
    this.clock = clock;
    this.progressExecutor = progressExecutor;
    this.window = window;
    limit =
        new AdaptiveInFlightLimit(
            INITIAL_LIMIT, window, new DelayThresholds(confirmTimeoutNanos, 20, 10));
    // A lane's thresholds are more lenient, so that it can gain its share of a link that others
    // keep busy.
    laneDelayThresholds = new DelayThresholds(confirmTimeoutNanos, 5, 3);
  }

  public LaneInFlightLimiter createLaneLimiter(
      LaneWindowUsage share, LaneInFlightLimiter.ResumableLane sender) {
    SendWindowLimits initial =
        new SendWindowLimits(
            Math.max(
                MIN_INITIAL_LANE_LIMIT.messages(), INITIAL_LIMIT.messages() / share.topicLaneCount),
            Math.max(MIN_INITIAL_LANE_LIMIT.bytes(), INITIAL_LIMIT.bytes() / share.topicLaneCount));
    return new LaneInFlightLimiter(
        this, new AdaptiveInFlightLimit(initial, window, laneDelayThresholds), sender);
  }

  /**
   * Whether a lane needs no send permit: there is room, and half of the limit is free if others
   * wait.
   */
  boolean canSendWithoutPermit() {
    return hasWaitingLanes() ? limit.allowsOneMore(2 * inFlight.get()) : hasRoom();
  }

  boolean hasWaitingLanes() {
    return waitingLaneCount.get() > 0;
  }

  private boolean hasRoom() {
    return limit.allowsOneMore(inFlight);
  }

  void onAttemptStarted(long load) {
    inFlight.add(load);
  }

  void onAttemptEnded(long load) {
    inFlight.subtract(load);
  }

  /** Whether an attempt that began then was in flight at the last check. */
  boolean beganBeforeLastCheck(long attemptStartNanos) {
    return attemptStartNanos <= lastCheckNanos;
  }

  /**
   * Adapts the producer's in-flight limit to how long a confirm took. The attempt must already have
   * been subtracted by {@link #onAttemptEnded}.
   */
  void onAttemptConfirmed(long attemptStartNanos, long nowNanos, int bodyBytes, boolean laneWaits) {
    limit.onConfirm(
        nowNanos - attemptStartNanos,
        bodyBytes,
        inFlight.get() + PackedMessageLoad.ofOneMessage(bodyBytes),
        laneWaits || hasWaitingLanes());
    if (beganBeforeLastCheck(attemptStartNanos)) {
      recordProgress(attemptStartNanos, nowNanos);
    }
  }

  private synchronized void recordProgress(long attemptStartNanos, long nowNanos) {
    progressSinceCheck =
        new ConfirmProgress(
            Math.min(progressSinceCheck.oldestAttemptNanos, attemptStartNanos), nowNanos);
  }

  void onAttemptFailed(int size) {
    limit.onAttemptFailed(size);
  }

  /** Queues this lane for a permit to send one message, behind the lanes that wait already. */
  void queueForSendPermit(LaneInFlightLimiter lane) {
    waitingLaneCount.incrementAndGet();
    lanesAwaitingPermit.add(lane);
    schedulePermitGrants();
  }

  /**
   * Schedules send permits for waiting lanes if there is room. Called after each change that may
   * have made room.
   */
  void schedulePermitGrants() {
    if (!lanesAwaitingPermit.isEmpty()
        && hasRoom()
        && permitGrantScheduled.compareAndSet(false, true)) {
      progressExecutor.execute(this::grantPermitsToWaitingLanes);
    }
  }

  private void grantPermitsToWaitingLanes() {
    permitGrantScheduled.set(false);
    try {
      for (int i = 0;
          i < MAX_PERMITS_PER_TASK && !lanesAwaitingPermit.isEmpty() && hasRoom();
          i++) {
        try {
          lanesAwaitingPermit.remove().resumeWithSendPermit();
        } finally {
          waitingLaneCount.decrementAndGet();
        }
      }
    } finally {
      schedulePermitGrants();
    }
  }

  /** Begins a periodic check; returns the progress since the last one. */
  public synchronized ConfirmProgress takeProgressSinceCheck(long nowNanos) {
    ConfirmProgress made = progressSinceCheck;
    progressSinceCheck = ConfirmProgress.NONE;
    lastCheckNanos = nowNanos;
    return made;
  }

  /**
   * Lowers an unused limit, given the sum of what {@link LaneInFlightLimiter#decayUnusedLimit}
   * returned.
   */
  public void decayUnusedLimit(long peakLoad, long periods) {
    limit.decayUnusedLimit(peakLoad, periods);
    schedulePermitGrants();
  }

  /** Whether idle time no longer changes the limit. */
  public boolean isAtIdleLimit() {
    return limit.isAtIdleLimit();
  }

  public long limitMessages() {
    return limit.limitMessages();
  }

  public long limitBytes() {
    return limit.limitBytes();
  }
}
