// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits what one lane has handed to the transport. Only its own confirms raise its limit, so a
 * dead lane takes no more of the {@link ProducerFlow}. One message may always be in flight, so dead
 * lanes cannot stop this one, and its confirms raise the limit of the producer above what those
 * hold. Guarded by the lock of its lane, except where noted.
 */
public final class LaneFlow {
  private final ProducerFlow producerFlow;
  private final AdaptiveLimit limit;
  private final Sender sender;

  /** The {@link Load} of the attempts without an answer. */
  private final LoadCounter inFlight = new LoadCounter();

  private final AtomicBoolean wakePlanned = new AtomicBoolean();
  private volatile boolean hasWaitingMessages;
  private volatile boolean confirmedLately;
  private long lastConfirmNanos;
  private long peakLoad;
  private boolean awaitsTurn;
  private boolean hasTurn;

  /** The lane, as its flow calls it on the progress thread. */
  public interface Sender {
    /** Locks the lane, runs this, and hands over waiting messages as far as they may go. */
    void resume(Runnable first);
  }

  LaneFlow(ProducerFlow producerFlow, AdaptiveLimit limit, Sender sender) {
    this.producerFlow = producerFlow;
    this.limit = limit;
    this.sender = sender;
  }

  /** Whether a message may be handed over now. */
  public boolean canHandOver() {
    return limit.allowsOneMore(inFlight)
        && (producerFlow.canSendWithoutTurn() || inFlight.get() == 0);
  }

  /** Whether a waiting message may be handed over; if not, the lane is resumed when it may. */
  public boolean claimRoomOrQueueForTurn() {
    if (!limit.allowsOneMore(inFlight)) {
      return false;
    }
    if (hasTurn || canHandOver()) {
      return true;
    }
    if (!awaitsTurn) {
      awaitsTurn = true;
      producerFlow.queueForTurn(this);
    }
    return false;
  }

  void takeTurn() {
    sender.resume(
        () -> {
          awaitsTurn = false;
          hasTurn = true;
        });
  }

  /**
   * Records that messages wait. It must precede {@link #claimRoomOrQueueForTurn}, because the
   * thread of an answer checks in the opposite order.
   */
  public void startWaiting() {
    if (!hasWaitingMessages) {
      hasWaitingMessages = true;
    }
  }

  /** The lane has handed over what it may; a turn that it did not use is over. */
  public void onResumeEnded(boolean stillWaits) {
    hasTurn = false;
    if (hasWaitingMessages && !stillWaits) {
      hasWaitingMessages = false;
    }
  }

  /** Counts an attempt that begins. */
  public void onAttemptStarted(int size) {
    long load = Load.ofOneMessage(size);
    // Fields are written only if they change: the confirming thread reads their cache line.
    if (hasTurn) {
      hasTurn = false;
    }
    inFlight.add(load);
    if (Load.max(peakLoad, inFlight.upperBound()) != peakLoad) {
      long highest = Load.max(peakLoad, inFlight.get());
      if (highest != peakLoad) {
        peakLoad = highest;
      }
    }
    producerFlow.onAttemptStarted(load);
  }

  /** Notes a confirm of any attempt, for {@link #lastConfirmNanos}. Needs no lock. */
  public void noteConfirm() {
    if (!confirmedLately) {
      confirmedLately = true;
    }
  }

  /** Frees the room of a confirmed attempt, and adapts the limits. Needs no lock. */
  public void onAttemptConfirmed(int size, long began) {
    subtractFromInFlight(size);
    boolean wanted = hasWaitingMessages;
    // A fast confirm changes no limit unless messages wait, so the clock is not read for it.
    if (wanted || producerFlow.isContended() || producerFlow.beganBeforeLastCheck(began)) {
      long now = producerFlow.clock.nanos();
      limit.onConfirm(now - began, size, inFlight.get() + Load.ofOneMessage(size), wanted);
      producerFlow.onAttemptConfirmed(began, now, size, wanted);
      onRoomFreed();
    }
  }

  /** Lowers the limits by the size of a failed attempt. */
  public void onAttemptFailed(int size) {
    limit.onAttemptFailed(size);
    producerFlow.onAttemptFailed(size);
  }

  /** Frees the room of an attempt without a confirm of its own. Needs no lock. */
  public void onAttemptEnded(int size) {
    subtractFromInFlight(size);
    onRoomFreed();
  }

  private void subtractFromInFlight(int size) {
    long load = Load.ofOneMessage(size);
    producerFlow.onAttemptEnded(load);
    inFlight.subtract(load);
  }

  private void onRoomFreed() {
    producerFlow.planTurns();
    if (hasWaitingMessages) {
      wake();
    }
  }

  /** Resumes the lane on the progress thread. Needs no lock. */
  public void wake() {
    if (wakePlanned.compareAndSet(false, true)) {
      producerFlow.progressExecutor.execute(() -> sender.resume(() -> wakePlanned.set(false)));
    }
  }

  /** Starts slowly, after a pause. */
  public void restartSlowly() {
    limit.restartSlowly();
  }

  /** When the last confirm arrived, as exact as the time between two calls; 0 for never. */
  public long lastConfirmNanos(long now) {
    if (confirmedLately) {
      confirmedLately = false;
      lastConfirmNanos = now;
    }
    return lastConfirmNanos;
  }

  /** Lowers an unused limit; returns the highest {@link Load} since the last call. */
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
