// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.flow.LaneFlow;
import io.bowline.producer.engine.flow.ProducerFlow;
import io.bowline.producer.engine.lane.LaneSend.State;
import io.bowline.producer.engine.send.SendAttempts;
import io.bowline.producer.engine.send.SendAttempts.Reason;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the time of a send or of its attempt is over, and why. Unless the user has fixed the
 * deadline, confirms of other messages extend it, so the checks also move a send's timestamps.
 * Guarded by the lock of its lane, which ends the sends.
 */
final class SendExpiry {
  private final SendTimes times;
  private final LaneFlow flow;

  SendExpiry(SendTimes times, LaneFlow flow) {
    this.times = times;
    this.flow = flow;
  }

  /** Whether it is too late for the next attempt of a message, or it was given up or cancelled. */
  boolean isExpiredOrCancelled(LaneSend send, long nowNanos) {
    if (!send.unresolved || send.isCancelled()) {
      return true;
    }
    SendAttempts attempts = send.attempts;
    if (send.state == State.FAILED) {
      return !attempts.hasTimeForRetry(nowNanos);
    }
    boolean waited = nowNanos - attempts.deadlineStartNanos() > times.checkIntervalNanos();
    if (waited
        && !times.deadlineSetByUser()
        && (send.queue == null || !send.queue.failedUntilDeadline)) {
      attempts.startDeadlineAt(
          Math.max(attempts.deadlineStartNanos(), flow.updateAndGetLastConfirmNanos(nowNanos)));
    }
    return nowNanos - attempts.deadlineStartNanos() > times.firstAttemptWithinNanos();
  }

  /**
   * The reason why a late message had no attempt: its lane's pause, its key, or the lane's limit.
   */
  Reason explainUnsent(LaneSend send, boolean laneIsPaused) {
    if (laneIsPaused) {
      return Reason.PAUSED;
    }
    boolean heldByKey =
        send.queue != null && (send.queue.failedUntilDeadline || flow.canHandOver());
    return heldByKey ? Reason.HELD_BACK : Reason.NO_TURN;
  }

  /**
   * Credits an attempt in flight with the confirms of earlier attempts, and returns why it has
   * expired. Returns null if it may go on.
   */
  @Nullable Reason updateProgressAndCheckExpiry(
      LaneSend send, ProducerFlow.Progress progress, long nowNanos) {
    if (send.attemptStartNanos >= progress.oldestAttemptNanos()) {
      send.lastProgressNanos = Math.max(send.lastProgressNanos, progress.lastConfirmNanos());
    }
    if (nanosUntilDeadline(send, nowNanos) < 0) {
      return Reason.UNANSWERED;
    }
    return nowNanos - send.lastProgressNanos > times.overdueAfterNanos() ? Reason.OVERDUE : null;
  }

  /** The time until the deadline ends an attempt in flight; the largest value if it never will. */
  long nanosUntilDeadline(LaneSend send, long nowNanos) {
    boolean deadlineApplies =
        times.deadlineSetByUser() || send.lastProgressNanos == send.attemptStartNanos;
    return deadlineApplies
        ? times.deadlineNanos() - (nowNanos - send.attempts.deadlineStartNanos())
        : Long.MAX_VALUE;
  }
}
