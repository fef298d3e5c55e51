// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits what one lane has handed to the transport. Only its own confirms raise its limit, so a
 * dead lane takes no more of the {@link ProducerInFlightLimiter}. One message may always be in
 * flight, so dead lanes cannot stop this one, and its confirms raise the limit of the producer
 * above what those hold. Guarded by the lock of its lane, except where noted.
 */
public final class LaneInFlightLimiter {
  private final ProducerInFlightLimiter producerLimiter;
  private final AdaptiveInFlightLimit limit;
  private final ResumableLane sender;

  /** The {@link PackedMessageLoad} of the attempts without an answer. */
  private final MessageLoadCounter inFlight = new MessageLoadCounter();

  private final AtomicBoolean wakePlanned = new AtomicBoolean();
  private volatile boolean hasWaitingMessages;
  private volatile boolean confirmedSinceLastCheck;
  private long lastConfirmNanos;
  private long peakLoad;
  private boolean awaitsSendPermit;
  private boolean hasSendPermit;

  /** A lane that the limiter resumes on the progress thread when it may send again. */
  public interface ResumableLane {
    /** Locks the lane, runs this, and hands over waiting messages as far as they may go. */
    void resume(Runnable actionUnderLock);
  }

  LaneInFlightLimiter(
      ProducerInFlightLimiter producerLimiter, AdaptiveInFlightLimit limit, ResumableLane sender) {
    this.producerLimiter = producerLimiter;
    this.limit = limit;
    this.sender = sender;
  }

  /** Whether the in-flight limits allow one more message to be passed to the transport now. */
  public boolean canHandOver() {
    return limit.allowsOneMore(inFlight)
        && (producerLimiter.canSendWithoutPermit() || inFlight.get() == 0);
  }

  /** Whether a waiting message may be handed over; if not, the lane is resumed when it may. */
  public boolean checkRoomOrRequestPermit() {
    if (!limit.allowsOneMore(inFlight)) {
      return false;
    }
    if (hasSendPermit || canHandOver()) {
      return true;
    }
    if (!awaitsSendPermit) {
      awaitsSendPermit = true;
      producerLimiter.queueForSendPermit(this);
    }
    return false;
  }

  void resumeWithSendPermit() {
    sender.resume(() -> {
      awaitsSendPermit = false;
      hasSendPermit = true;
    });
  }

  /**
   * Records that messages wait. It must precede {@link #checkRoomOrRequestPermit}, because the
   * thread of an answer checks in the opposite order.
   */
  public void recordMessagesWaiting() {
    if (!hasWaitingMessages) {
      hasWaitingMessages = true;
    }
  }

  /**
   * Called when the lane has handed over all that it may. A send permit that it did not use
   * expires.
   */
  public void onResumeEnded(boolean messagesStillWait) {
    hasSendPermit = false;
    if (hasWaitingMessages && !messagesStillWait) {
      hasWaitingMessages = false;
    }
  }

  /** Counts an attempt that begins. */
  public void onAttemptStarted(int bodyBytes) {
    long load = PackedMessageLoad.ofOneMessage(bodyBytes);
    // Fields are written only if they change: the confirming thread reads their cache line.
    if (hasSendPermit) {
      hasSendPermit = false;
    }
    inFlight.add(load);
    if (PackedMessageLoad.max(peakLoad, inFlight.upperBound()) != peakLoad) {
      long highest = PackedMessageLoad.max(peakLoad, inFlight.get());
      if (highest != peakLoad) {
        peakLoad = highest;
      }
    }
    producerLimiter.onAttemptStarted(load);
  }

  /** Notes a confirm of any attempt, for {@link #updateAndGetLastConfirmNanos}. Needs no lock. */
  public void noteConfirm() {
    if (!confirmedSinceLastCheck) {
      confirmedSinceLastCheck = true;
    }
  }

  /** Frees the room of a confirmed attempt, and adapts the limits. Needs no lock. */
  public void onAttemptConfirmed(int bodyBytes, long attemptStartNanos) {
    subtractFromInFlight(bodyBytes);
    boolean wanted = hasWaitingMessages;
    // A fast confirm changes no limit unless messages wait, so the clock is not read for it.
    if (wanted
        || producerLimiter.hasWaitingLanes()
        || producerLimiter.beganBeforeLastCheck(attemptStartNanos)) {
      long now = producerLimiter.clock.nanos();
      limit.onConfirm(
          now - attemptStartNanos,
          bodyBytes,
          inFlight.get() + PackedMessageLoad.ofOneMessage(bodyBytes),
          wanted);
      producerLimiter.onAttemptConfirmed(attemptStartNanos, now, bodyBytes, wanted);
      onRoomFreed();
    }
  }

  /** Lowers the limits by the size of a failed attempt. */
  public void onAttemptFailed(int bodyBytes) {
    limit.onAttemptFailed(bodyBytes);
    producerLimiter.onAttemptFailed(bodyBytes);
  }

  /** Frees the room of an attempt without a confirm of its own. Needs no lock. */
  public void onAttemptEndedWithoutConfirm(int bodyBytes) {
    subtractFromInFlight(bodyBytes);
    onRoomFreed();
  }

  private void subtractFromInFlight(int bodyBytes) {
    long load = PackedMessageLoad.ofOneMessage(bodyBytes);
    producerLimiter.onAttemptEnded(load);
    inFlight.subtract(load);
  }

  private void onRoomFreed() {
    producerLimiter.schedulePermitGrants();
    if (hasWaitingMessages) {
      wake();
    }
  }

  /** Resumes the lane on the progress thread. Needs no lock. */
  public void wake() {
    if (wakePlanned.compareAndSet(false, true)) {
      producerLimiter.progressExecutor.execute(() -> sender.resume(() -> wakePlanned.set(false)));
    }
  }

  /**
   * Resets the lane's in-flight limit to the smallest one, after the lane was paused by failures.
   */
  public void resetToSmallestLimit() {
    limit.resetToSmallestLimit();
  }

  /** When the last confirm arrived, as exact as the time between two calls; 0 for never. */
  public long updateAndGetLastConfirmNanos(long nowNanos) {
    if (confirmedSinceLastCheck) {
      confirmedSinceLastCheck = false;
      lastConfirmNanos = nowNanos;
    }
    return lastConfirmNanos;
  }

  /** Lowers an unused limit; returns the highest {@link PackedMessageLoad} since the last call. */
  public long decayUnusedLimit(long periods) {
    long highest = peakLoad;
    peakLoad = inFlight.get();
    limit.decayUnusedLimit(highest, periods);
    return highest;
  }

  /** Whether idle time no longer changes the limit. Needs no lock. */
  public boolean isAtIdleLimit() {
    return limit.isAtIdleLimit();
  }
}
