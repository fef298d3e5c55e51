// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.flow.LaneInFlightLimiter;
import io.bowline.producer.engine.flow.ProducerInFlightLimiter;
import io.bowline.producer.engine.lane.LaneSend.State;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.producer.engine.send.SendAttemptTracker.GiveUpReason;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the time of a send or of its attempt is over, and why. Unless the user has fixed the
 * deadline, confirms of other messages extend it, so the checks also move a send's timestamps.
 * Guarded by the lock of its lane, which ends the sends.
 */
final class SendExpiryCheck {
  private final SendTimeLimits timeLimits;
  private final LaneInFlightLimiter inFlightLimiter;

  SendExpiryCheck(SendTimeLimits timeLimits, LaneInFlightLimiter inFlightLimiter) {
    this.timeLimits = timeLimits;
    this.inFlightLimiter = inFlightLimiter;
  }

  /** Whether it is too late for the next attempt of a message, or it was given up or cancelled. */
  boolean isExpiredOrCancelled(LaneSend send, long nowNanos) {
    if (!send.unresolved || send.isCancelled()) {
      return true;
    }
    SendAttemptTracker attempts = send.attempts;
    if (send.state == State.FAILED) {
      return !attempts.hasTimeForRetry(nowNanos);
    }
    boolean waited = nowNanos - attempts.deadlineStartNanos() > timeLimits.checkIntervalNanos();
    if (waited
        && !timeLimits.deadlineSetByUser()
        && (send.queue == null || !send.queue.failedUntilDeadline)) {
      attempts.startDeadlineAt(
          Math.max(
              attempts.deadlineStartNanos(),
              inFlightLimiter.updateAndGetLastConfirmNanos(nowNanos)));
    }
    return nowNanos - attempts.deadlineStartNanos() > timeLimits.firstAttemptWithinNanos();
  }

  /**
   * The reason why a late message had no attempt: its lane's pause, its key, or the lane's limit.
   */
  GiveUpReason explainUnsent(LaneSend send, boolean laneIsPaused) {
    if (laneIsPaused) {
      return GiveUpReason.PAUSED;
    }
    boolean heldByKey =
        send.queue != null && (send.queue.failedUntilDeadline || inFlightLimiter.canHandOver());
    return heldByKey ? GiveUpReason.HELD_BACK : GiveUpReason.NO_TURN;
  }

  /**
   * Credits an attempt in flight with the confirms of earlier attempts, and returns why it has
   * expired. Returns null if it may go on.
   */
  @Nullable GiveUpReason updateProgressAndCheckExpiry(
      LaneSend send, ProducerInFlightLimiter.ConfirmProgress progress, long nowNanos) {
    if (send.attemptStartNanos >= progress.oldestAttemptNanos()) {
      send.lastProgressNanos = Math.max(send.lastProgressNanos, progress.lastConfirmNanos());
    }
    if (nanosUntilDeadline(send, nowNanos) < 0) {
      return GiveUpReason.UNANSWERED;
    }
    return nowNanos - send.lastProgressNanos > timeLimits.overdueAfterNanos()
        ? GiveUpReason.OVERDUE
        : null;
  }

  /** The time until the deadline ends an attempt in flight; the largest value if it never will. */
  long nanosUntilDeadline(LaneSend send, long nowNanos) {
    boolean deadlineApplies =
        timeLimits.deadlineSetByUser() || send.lastProgressNanos == send.attemptStartNanos;
    return deadlineApplies
        ? timeLimits.deadlineNanos() - (nowNanos - send.attempts.deadlineStartNanos())
        : Long.MAX_VALUE;
  }
}
