// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampText;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.flow.LaneInFlightLimiter;
import io.bowline.producer.engine.flow.LaneWindowUsage;
import io.bowline.producer.engine.flow.ProducerInFlightLimiter;
import io.bowline.producer.engine.lane.LaneSend.State;
import io.bowline.producer.engine.send.NumberUsedException;
import io.bowline.producer.engine.send.SendAttemptTracker.GiveUpReason;
import io.bowline.producer.engine.send.SendAttemptTracker.RetryDecision;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of one lane. It assigns their numbers and hands them over under one lock, so
 * that numbers and sends have the same order. The {@link KeySendQueue} of a key decides which of
 * its messages may go, and the {@link LaneInFlightLimiter} and the {@link LaneCircuitBreaker}
 * decide when; meanwhile they wait in a {@link LaneSendWaitQueue}, without a number before their
 * first attempt. {@link SendExpiryCheck} decides when their time is over. Thread-safe.
 *
 * <p>A confirm arrives on a thread of the broker's client, which must not wait for the lock. So it
 * takes one of three ways:
 *
 * <table>
 *   <caption>How a confirm is applied</caption>
 *   <tr><th>When</th><th>How</th><th>Thread</th></tr>
 *   <tr><td>It is for a first attempt, and arrives in order.</td>
 *     <td>Without the lock, the send is completed. Its key learns of that in {@link #applyConfirms}.</td>
 *     <td>the client's; then the next one that has the lock</td></tr>
 *   <tr><td>Otherwise, if the lock is free.</td><td>All at once, under the lock.</td>
 *     <td>the client's</td></tr>
 *   <tr><td>Otherwise, or if earlier confirms went this way.</td><td>All later, under the lock.</td>
 *     <td>the progress thread</td></tr>
 * </table>
 *
 * <p>A message that waits for a confirm of the first kind is never forgotten. The client's thread
 * records the confirm, and then reads whether messages wait. {@link #releaseLock} publishes that
 * they wait, and then reads whether a confirm is recorded. Both use volatile access, so at least
 * one of the two sees the other's write, and applies the confirm.
 */
final class LaneSender implements LaneSend.OwningLane, UnconfirmedSequenceTracker.ConfirmApplier {
  private final LaneId laneId;
  private final SendDispatcher dispatcher;
  private final KeySendQueueCache keyQueues;
  private final LaneSequenceAssigner sequenceAssigner;
  private final SendExpiryCheck expiry;
  private final Digest digests;
  private final StampText stampBuffer = new StampText();
  private final ReentrantLock lock = new ReentrantLock();
  private final LaneSendWaitQueue waitQueue = new LaneSendWaitQueue();
  private final LaneCircuitBreaker circuitBreaker = new LaneCircuitBreaker();

  /** Keeps the order of the whole lane; null if only the messages of one key keep their order. */
  private final @Nullable OrderedLaneQueue laneOrder;

  final LaneInFlightLimiter inFlightLimiter;
  final LaneWindowUsage windowUsage;
  final LaneWatermarkSender watermarks;

  /** Confirms that the progress thread has yet to apply. */
  private final AtomicInteger deferredConfirmCount = new AtomicInteger();

  /** How many queues have messages that wait for results. */
  private int waitingKeyCount;

  /** A copy of {@link #waitingKeyCount} for threads without the lock. */
  private volatile int publishedWaitingKeyCount;

  private long arrivalCount;

  /**
   * The routing whose messages this lane accepts. Others go back to their {@link
   * ProducerTopicState}. Null while that holds all messages, during a change of the number of
   * lanes.
   */
  private LaneSend.@Nullable LaneRouting routing;

  /** Whether the wait queue must be checked again. */
  private boolean waitQueueChanged;

  /** The last failure since the last confirm, other than a refusal. */
  private volatile @Nullable TransportException lastFailure;

  LaneSender(
      LaneId laneId,
      SendDispatcher dispatcher,
      KeySendQueueCache keyQueues,
      LaneWindowUsage windowUsage) {
    this.windowUsage = windowUsage;
    this.inFlightLimiter =
        dispatcher.inFlightLimiter.createLaneLimiter(windowUsage, this::runLockedThenSendWaiting);
    this.expiry = new SendExpiryCheck(dispatcher.timeLimits, inFlightLimiter);
    this.laneId = laneId;
    this.dispatcher = dispatcher;
    this.keyQueues = keyQueues;
    this.laneOrder = dispatcher.ordersLanes ? new OrderedLaneQueue(keyQueues.arePipelined()) : null;
    this.sequenceAssigner =
        new LaneSequenceAssigner(laneId.lane(), dispatcher.stamper.instance.previousEpoch());
    this.digests = new Digest(laneId.topic());
    this.watermarks = new LaneWatermarkSender(laneId, this, sequenceAssigner, dispatcher);
  }

  /** From now on, accepts only the messages of this routing, or none. */
  void setRouting(LaneSend.@Nullable LaneRouting acceptedRouting) {
    runLocked(() -> routing = acceptedRouting);
  }

  void updateKeyQueuesLocked(Consumer<KeySendQueueCache> action) {
    runLocked(() -> action.accept(keyQueues));
  }

  /**
   * Forgets some idle keys, unless this lane is locked: the caller holds the lock of another lane,
   * and waiting could deadlock.
   */
  void tryEvictIdleKeys() {
    if (lock.tryLock()) {
      try {
        keyQueues.evictSomeIdleKeys();
      } finally {
        lock.unlock();
      }
    }
  }

  @Override
  public void transferSend(LaneSend send, LaneSend.OwningLane targetLane) {
    runLocked(() -> send.changeLane(targetLane));
  }

  /** Accepts a message that was offered before, and that its topic has given this lane. */
  void acceptRerouted(LaneSend send) {
    runLocked(() -> acceptSend(send, dispatcher.clock.nanos()));
  }

  /** Locks, and applies confirms that arrived. */
  void acquireLock() {
    lock.lock();
    applyConfirms();
  }

  /**
   * Unlocks the lane, after applying the confirms for which messages wait. A confirming thread
   * records its confirm and then checks for waiting messages. This thread does the opposite, so one
   * of the two always applies the confirm.
   */
  void releaseLock() {
    if (lock.getHoldCount() == 1) {
      admitInOrder();
      while (publishWaitingKeyCount() && sequenceAssigner.hasUnappliedConfirms()) {
        applyConfirms();
        admitInOrder();
      }
      if (waitQueueChanged) {
        waitQueueChanged = false;
        inFlightLimiter.wake();
      }
    }
    lock.unlock();
  }

  void runLocked(Runnable action) {
    acquireLock();
    try {
      action.run();
    } finally {
      releaseLock();
    }
  }

  /** Lets threads without the lock see whether messages wait for results, and returns that. */
  private boolean publishWaitingKeyCount() {
    if (publishedWaitingKeyCount != waitingKeyCount) {
      publishedWaitingKeyCount = waitingKeyCount;
    }
    return waitingKeyCount > 0;
  }

  private void applyConfirms() {
    if (sequenceAssigner.hasUnappliedConfirms()) {
      sequenceAssigner.applyConfirms(this);
    }
  }

  @Override
  public void applyConfirmToKeyQueue(KeySendQueue queue, long keyNumber) {
    queue.decrementInFlight();
    if (queue.recordConfirm(keyNumber)) {
      dispatcher.reportReordering(laneId.topic(), "", keyNumber);
    }
    if (queue.isCountedAsWaiting) {
      scheduleRetryOrSendNext(queue, dispatcher.clock.nanos());
    }
  }

  @Override
  public void applyConfirmToSend(LaneSend send) {
    sequenceAssigner.clearAnnouncedVoidsAndStart(send);
    recordStored(send, send.queue);
    if (send.queue != null) {
      scheduleRetryOrSendNext(send.queue, dispatcher.clock.nanos());
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public void offer(LaneSend send) {
    send.digest = digests.of(send.message.body()); // outside the lock: bodies may be large
    acquireLock();
    try {
      if (send.routing() == routing) {
        acceptSend(send, dispatcher.clock.nanos());
        return;
      }
    } finally {
      releaseLock();
    }
    send.routing().reroute(List.of(send));
  }

  /** Accepts messages that were all routed by the same number of lanes. */
  @Override
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public void offer(List<LaneSend> sends) {
    LaneSend.LaneRouting by = sends.getFirst().routing();
    for (LaneSend send : sends) {
      send.digest = digests.of(send.message.body());
    }
    acquireLock();
    try {
      if (by == routing) {
        long now = dispatcher.clock.nanos();
        for (LaneSend send : sends) {
          acceptSend(send, now);
        }
        return;
      }
    } finally {
      releaseLock();
    }
    by.reroute(sends);
  }

  /** Accepts a message, unless a closing has given it up. */
  private void acceptSend(LaneSend send, long nowNanos) {
    if (!send.unresolved) {
      return;
    }
    send.attempts.startDeadlineAt(nowNanos);
    send.arrivalNumber = ++arrivalCount;
    if (laneOrder == null) {
      admitSend(send, nowNanos);
    } else {
      laneOrder.add(send);
    }
  }

  private void admitInOrder() {
    boolean moved = true;
    while (laneOrder != null && moved) {
      moved = admitNext(laneOrder, dispatcher.clock.nanos());
    }
  }

  /** Ends, resumes or admits one message; false if all have to wait. */
  private boolean admitNext(OrderedLaneQueue order, long nowNanos) {
    LaneSend expired =
        order.removeFirstIfExpired(send -> expiry.isExpiredOrCancelled(send, nowNanos));
    if (expired != null) {
      failExpiredOrCancelledSend(expired);
      return true;
    }
    LaneSend resumed = order.takeResumable();
    if (resumed != null) {
      if (resumed.queue == null) {
        addToWaitQueue(resumed);
      } else {
        scheduleRetryOrSendNext(resumed.queue, nowNanos);
      }
      drainWaitQueue();
      return true;
    }
    LaneSend next = order.admitNext();
    if (next != null) {
      admitSend(next, nowNanos);
    }
    return next != null;
  }

  private boolean checkIsNextOrWaitlist(@Nullable LaneSend send) {
    return laneOrder == null
        || (send != null && send.state != State.OVER && laneOrder.checkIsNextOrWaitlist(send));
  }

  private void admitSend(LaneSend send, long nowNanos) {
    KeySendQueue queue = send.key == null ? null : keyQueues.getOrCreate(send.key);
    send.queue = queue;
    if (queue != null && send.hasBinaryKey) {
      queue.hasBinaryKey = true;
    }
    if (send.isCancelled()) {
      rejectSend(send, GiveUpReason.CANCELLED.explanation, null);
    } else if (queue != null && queue.isNumberTooLow(send)) {
      rejectSend(
          send,
          GiveUpReason.NUMBER_WENT_BACK.explanation,
          new NumberUsedException(send.keySequence));
    } else if (!canHandOverDirectly()) {
      if (queue == null) {
        addToWaitQueue(send);
      } else {
        queue.add(send);
        scheduleRetryOrSendNext(queue, nowNanos);
      }
      // The caller's own thread sends the waiting messages, so that callers cannot fill the
      // wait queue faster than it is emptied.
      drainWaitQueue();
    } else if (queue == null || queue.startOrEnqueue(send)) {
      startFirstAttempt(send, nowNanos);
    } else {
      updateWaitingKeyCount(queue);
    }
  }

  /** Whether a message may be handed over without waiting in the wait queue. */
  private boolean canHandOverDirectly() {
    return waitQueue.isEmpty() && !circuitBreaker.isPaused() && inFlightLimiter.canHandOver();
  }

  /**
   * Whether the lane is paused after repeated failures, and has messages that wait for a trial send
   * to succeed. Needs no lock.
   */
  boolean isPaused() {
    return circuitBreaker.isPaused() && !windowUsage.isEmpty();
  }

  private void addToWaitQueue(LaneSend send) {
    waitQueue.add(send);
    inFlightLimiter.recordMessagesWaiting();
    waitQueueChanged = true;
  }

  private void runLockedThenSendWaiting(Runnable action) {
    acquireLock();
    try {
      action.run();
      drainWaitQueue();
    } finally {
      releaseLock();
    }
  }

  /** Hands over messages of the wait queue, as far as limit and pause allow. */
  private void drainWaitQueue() {
    while (!waitQueue.isEmpty()
        && (circuitBreaker.isPaused()
            ? circuitBreaker.mayProbe(waitQueue.hasUntried())
            : inFlightLimiter.checkRoomOrRequestPermit())) {
      LaneSend entry =
          circuitBreaker.isPaused() ? waitQueue.removeLeastTried() : waitQueue.removeOldest();
      long now = dispatcher.clock.nanos();
      KeySendQueue queue = entry.queue;
      if (checkIsNextOrWaitlist(queue == null ? entry : queue.peekSendable())) {
        LaneSend next = queue == null ? entry : queue.takeNext();
        if (next != null && next.state != State.OVER) {
          startAttemptOrExpire(next, now);
        }
      }
      if (queue != null) {
        scheduleRetryOrSendNext(queue, now);
      }
    }
    waitQueueChanged = false;
    inFlightLimiter.onResumeEnded(!waitQueue.isEmpty());
  }

  /** Starts the messages of a key as far as its order allows, or puts it into the wait queue. */
  private void startWaitingSends(KeySendQueue queue, long nowNanos) {
    for (LaneSend next = queue.peekSendable();
        next != null && !queue.inWaitQueue;
        next = queue.peekSendable()) {
      long waited = nowNanos - next.attempts.deadlineStartNanos();
      if (expiry.isExpiredOrCancelled(next, nowNanos)) {
        if (queue.takeNext() != null) {
          failExpiredOrCancelledSend(next);
        }
      } else if (!checkIsNextOrWaitlist(next)) {
        return;
      } else if (!canHandOverDirectly()) {
        addToWaitQueue(next);
      } else if (queue.takeNext() != null) {
        if (!queue.isPipelined() && next.state != State.FAILED) {
          dispatcher.reportWaitForKey(laneId.topic(), waited, ++queue.consecutiveWaitingSends);
        }
        startAttempt(next, nowNanos);
      }
    }
  }

  private void startAttemptOrExpire(LaneSend send, long nowNanos) {
    if (expiry.isExpiredOrCancelled(send, nowNanos)) {
      failExpiredOrCancelledSend(send);
    } else {
      startAttempt(send, nowNanos);
    }
  }

  /**
   * Ends a message that {@link SendExpiryCheck#isExpiredOrCancelled}; its key counts it as in
   * flight.
   */
  private void failExpiredOrCancelledSend(LaneSend send) {
    KeySendQueue queue = send.queue;
    if (send.state == State.FAILED) {
      GiveUpReason reason = send.isCancelled() ? GiveUpReason.CANCELLED : GiveUpReason.DEADLINE;
      giveUp(send, send.attempts.outcomeIfGivenUp(), reason, lastFailure);
      if (queue != null) {
        queue.decrementInFlight();
      }
      return;
    }
    if (queue != null) {
      queue.discardUnsent(send);
    }
    if (send.isCancelled()) {
      rejectSend(send, GiveUpReason.CANCELLED.explanation, null);
      return;
    }
    GiveUpReason reason = expiry.explainUnsent(send, circuitBreaker.isPaused());
    rejectSend(
        send,
        reason.explanation + " (lane " + laneId.lane() + ")",
        circuitBreaker.isPaused() ? lastFailure : null);
  }

  private void startAttempt(LaneSend send, long nowNanos) {
    if (send.state == State.FAILED) {
      handOverToTransport(send, nowNanos);
    } else {
      startFirstAttempt(send, nowNanos);
    }
  }

  /** Numbers the message and hands it over. */
  private void startFirstAttempt(LaneSend send, long nowNanos) {
    if (send.queue != null) {
      send.queue.assignNumber(send);
    }
    send.stampedLaneNumber = sequenceAssigner.assignNumber(send);
    send.publishLaneNumber(send.stampedLaneNumber);
    send.outgoing = dispatcher.stamper.stampMessage(send, laneId, stampBuffer);
    handOverToTransport(send, nowNanos);
  }

  private void rejectSend(LaneSend send, String why, @Nullable Throwable cause) {
    send.state = State.OVER;
    dispatcher.outcomes.endAsRejected(send, why, cause);
  }

  private void handOverToTransport(LaneSend send, long nowNanos) {
    int attempt = send.attempts.beginAttempt();
    send.state = State.IN_FLIGHT;
    send.attemptStartNanos = nowNanos;
    send.lastProgressNanos = nowNanos;
    inFlightLimiter.onAttemptStarted(send.bodyBytes);
    send.countAgainstLaneLimit(attempt);
    circuitBreaker.recordAttempt(send, attempt);
    if (laneOrder != null) {
      laneOrder.recordAttempt(send);
    }
    dispatcher.passToTransport(
        Objects.requireNonNull(send.outgoing, "not stamped"),
        attempt == 1 ? send : new RetryAttemptCallback(send, attempt));
  }

  /**
   * Resends the failed messages of a key, in order and unchanged; then those that waited behind
   * them.
   */
  private void resendKey(KeySendQueue queue) {
    runLockedThenSendWaiting(() -> {
      queue.endBackOff();
      scheduleRetryOrSendNext(queue, dispatcher.clock.nanos());
    });
  }

  private void resendUnkeyed(LaneSend unkeyed) {
    runLockedThenSendWaiting(() -> {
      if (unkeyed.state == State.FAILED) {
        addToWaitQueue(unkeyed);
      }
    });
  }

  /**
   * Called by a client's thread, which must not wait. A confirm that it cannot apply goes to the
   * progress thread; later confirms of the lane follow it there, so that their order is kept.
   */
  @Override
  public void attemptConfirmed(LaneSend send, int attempt, Receipt receipt) {
    inFlightLimiter.noteConfirm();
    int counted = send.releaseFromLaneLimit();
    if (counted == attempt) {
      inFlightLimiter.onAttemptConfirmed(send.bodyBytes, send.attemptStartNanos);
    } else if (counted != 0) {
      inFlightLimiter.onAttemptEndedWithoutConfirm(send.bodyBytes);
    }
    if (!tryApplyConfirm(send, attempt, receipt)) {
      deferredConfirmCount.incrementAndGet();
      dispatcher.threads.runOnProgressThread(() -> applyDeferredConfirm(send, receipt));
    }
  }

  /**
   * Applies a confirm without waiting: returns false, and changes nothing, if earlier messages are
   * unconfirmed and the lane is locked. Messages that waited for this one are started at once,
   * except from within a hand-over: a transport that answers immediately would recurse.
   */
  private boolean tryApplyConfirm(LaneSend send, int attempt, Receipt receipt) {
    if (laneOrder == null
        && attempt == 1
        && !circuitBreaker.hasFailedSinceConfirm()
        && sequenceAssigner.tryConfirmInOrder(send)) {
      dispatcher.outcomes.endAsConfirmed(send, receipt);
      if (publishedWaitingKeyCount > 0 && !lock.isHeldByCurrentThread()) {
        applyConfirmsSoon();
      }
      return true;
    }
    if (deferredConfirmCount.get() > 0 || !lock.tryLock()) {
      return false;
    }
    try {
      applyConfirms();
      KeySendQueue queue = send.queue;
      boolean moves = queue != null && !queue.hasNothingWaiting();
      if (moves && lock.getHoldCount() > 1) {
        return false;
      }
      applyConfirm(send, receipt, queue);
      return true;
    } finally {
      releaseLock();
    }
  }

  private void applyConfirmsSoon() {
    if (lock.tryLock()) {
      applyConfirms();
      releaseLock();
    } else {
      dispatcher.threads.runOnProgressThread(() -> runLocked(this::applyConfirms));
    }
  }

  private void applyDeferredConfirm(LaneSend send, Receipt receipt) {
    try {
      runLocked(() -> applyConfirm(send, receipt, send.queue));
    } finally {
      deferredConfirmCount.decrementAndGet();
    }
  }

  private void applyConfirm(LaneSend send, Receipt receipt, @Nullable KeySendQueue queue) {
    clearLaneFailures();
    if (!sequenceAssigner.isConfirmApplied(send)) {
      sequenceAssigner.recordConfirm(send);
      recordStored(send, queue);
    }
    dispatcher.outcomes.endAsConfirmed(send, receipt);
    if (queue != null) {
      scheduleRetryOrSendNext(queue, dispatcher.clock.nanos());
    }
  }

  /** The last failure since the last confirm in this lane. Needs no lock. */
  @Nullable TransportException lastFailure() {
    return lastFailure;
  }

  /** Returns a message's share of the lane's in-flight limit, if it still has one. */
  private void releaseFromLaneLimit(LaneSend send) {
    if (send.releaseFromLaneLimit() != 0) {
      inFlightLimiter.onAttemptEndedWithoutConfirm(send.bodyBytes);
    }
  }

  private void clearLaneFailures() {
    if (lastFailure != null) { // a volatile write for each confirm would be slow
      lastFailure = null;
    }
    if (circuitBreaker.recordConfirm()) {
      inFlightLimiter.resetToSmallestLimit();
      waitQueueChanged = true;
    }
  }

  private void recordStored(LaneSend send, @Nullable KeySendQueue queue) {
    releaseFromLaneLimit(send); // a retry may have begun while the confirm was on its way
    circuitBreaker.releaseProbe(send);
    send.attempts.markStored();
    if (laneOrder != null && send.state == State.IN_FLIGHT) {
      laneOrder.recordResult(send, false);
    }
    if (queue != null && send.state != State.OVER) {
      if (send.state == State.IN_FLIGHT) {
        queue.decrementInFlight();
      } else {
        queue.removeFailed(send);
      }
      if (send.keyNumber != null && queue.recordConfirm(send.keyNumber) && !send.isResend) {
        dispatcher.reportReordering(laneId.topic(), send.id, send.keySequence);
      }
    }
    send.state = State.OVER;
  }

  /**
   * Called by a client's thread; the progress thread handles the failure. A pipelined key or an
   * ordered lane is stopped at once, and the caller waits briefly for a hand-over that began before
   * the stop.
   */
  @Override
  public void attemptFailed(LaneSend send, int attempt, TransportException failure) {
    KeySendQueue stopped = send.queue != null && send.queue.isPipelined() ? send.queue : null;
    if (stopped != null) {
      stopped.stopForFailure();
    }
    if (laneOrder != null) {
      laneOrder.unhandledFailures.incrementAndGet();
    }
    if ((stopped != null || laneOrder != null) && tryLockWithinOneSecond()) {
      releaseLock();
    }
    dispatcher.threads.runOnProgressThread(() -> {
      runLocked(() -> handleFailedAttempt(send, attempt, failure));
      if (stopped != null) {
        runLocked(() -> resumeStoppedKey(stopped));
      }
      if (laneOrder != null) {
        runLocked(laneOrder.unhandledFailures::decrementAndGet);
      }
    });
    if (failure.verdict() != Verdict.UNKNOWN && !failure.isOfMessage()) {
      dispatcher.onNotStored.accept(laneId.topic());
    }
  }

  private boolean tryLockWithinOneSecond() {
    try {
      return lock.tryLock(1, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return lock.tryLock();
    }
  }

  private void resumeStoppedKey(KeySendQueue queue) {
    queue.resumeAfterFailure();
    scheduleRetryOrSendNext(queue, dispatcher.clock.nanos());
  }

  /** Handles a failed attempt. It changes nothing if the attempt was given up as overdue before. */
  private void handleFailedAttempt(LaneSend send, int attempt, TransportException failure) {
    if (send.state != State.IN_FLIGHT
        || sequenceAssigner.isConfirmApplied(send)
        || attempt != send.attempts.count()) {
      return;
    }
    long now = dispatcher.clock.nanos();
    KeySendQueue queue = send.queue;
    RetryDecision next =
        send.attempts.decideAfterFailure(failure.verdict(), now, dispatcher.random);
    recordLaneFailure(send, failure, next instanceof RetryDecision.TryAgain);
    if (laneOrder != null) {
      laneOrder.recordResult(send, next instanceof RetryDecision.TryAgain);
    }
    if (queue != null) {
      queue.decrementInFlight();
    }
    switch (next) {
      case RetryDecision.TryAgain later -> {
        send.state = State.FAILED;
        sequenceAssigner.recordFailure(send);

        dispatcher.reportRetry(send, failure);
        if (queue == null) {
          dispatcher.threads.scheduleRetry(later.delayNanos(), () -> resendUnkeyed(send));
        } else {
          queue.addFailed(send, later.delayNanos());
        }
      }
      case RetryDecision.GiveUp over -> giveUp(send, over.outcome(), over.reason(), failure);
    }
    if (queue != null) {
      scheduleRetryOrSendNext(queue, now);
    }
  }

  private void recordLaneFailure(LaneSend send, TransportException failure, boolean willBeRetried) {
    if (failure.verdict() == Verdict.REFUSED) {
      circuitBreaker.releaseProbe(send);
      releaseFromLaneLimit(send);
      return;
    }
    lastFailure = failure;
    inFlightLimiter.onAttemptFailed(send.bodyBytes);
    releaseFromLaneLimit(send);
    if (circuitBreaker.recordFailure(send, willBeRetried)) {
      int backOff = circuitBreaker.backoffGeneration();
      dispatcher.scheduleProbeOfPausedLane(
          laneId,
          circuitBreaker.failedProbes(),
          failure,
          () -> runLockedThenSendWaiting(() -> circuitBreaker.endBackOff(backOff)));
    }
  }

  /**
   * Continues a key after a result: plans the retry of its failed messages, or starts its next
   * ones.
   */
  private void scheduleRetryOrSendNext(KeySendQueue queue, long nowNanos) {
    long delay = queue.planResendAndGetDelayNanos();
    if (delay >= 0) {
      dispatcher.threads.scheduleRetry(delay, () -> resendKey(queue));
    }
    startWaitingSends(queue, nowNanos);
    updateWaitingKeyCount(queue);
  }

  /** Counts the queue of a key in {@link #waitingKeyCount} while one of its messages waits. */
  private void updateWaitingKeyCount(KeySendQueue queue) {
    boolean waits = !queue.hasNothingWaiting();
    if (waits != queue.isCountedAsWaiting) {
      queue.isCountedAsWaiting = waits;
      waitingKeyCount += waits ? 1 : -1;
    }
  }

  /**
   * Ends an attempt that is overdue or past its deadline, and a failed message whose retry is late.
   *
   * @return the nanoseconds until the deadline ends its attempt, or the largest value
   */
  @Override
  public long expireAttemptIfOverdue(
      LaneSend send, ProducerInFlightLimiter.ConfirmProgress progress, long nowNanos) {
    acquireLock();
    try {
      if (send.lane() != this) {
        return Long.MAX_VALUE; // the send was rerouted: the next check finds it
      }
      if (send.state == State.IN_FLIGHT) {
        GiveUpReason expired = expiry.updateProgressAndCheckExpiry(send, progress, nowNanos);
        if (expired == null) {
          return expiry.nanosUntilDeadline(send, nowNanos);
        }
        handleFailedAttempt(
            send,
            send.attempts.count(),
            new TransportException(Verdict.UNKNOWN, expired.explanation));
      } else if (send.state == State.FAILED && !send.attempts.hasTimeForRetry(nowNanos)) {
        giveUp(send, send.attempts.outcomeIfGivenUp(), GiveUpReason.DEADLINE, lastFailure);
        KeySendQueue queue = send.queue;
        if (queue != null) {
          queue.removeFailed(send);
          scheduleRetryOrSendNext(queue, nowNanos);
        }
      }
      return Long.MAX_VALUE;
    } finally {
      releaseLock();
    }
  }

  /** Ends the messages that have waited in the wait queue for too long. */
  @Override
  public void expireWaitingSends(long nowNanos) {
    acquireLock();
    try {
      inFlightLimiter.updateAndGetLastConfirmNanos(nowNanos);
      for (LaneSend entry :
          waitQueue.remove(
              send -> send.state == State.OVER || expiry.isExpiredOrCancelled(send, nowNanos))) {
        if (entry.queue != null) {
          scheduleRetryOrSendNext(entry.queue, nowNanos);
        } else if (entry.state != State.OVER) {
          failExpiredOrCancelledSend(entry);
        }
      }
      waitQueueChanged |= !waitQueue.isEmpty();
      inFlightLimiter.onResumeEnded(!waitQueue.isEmpty());
    } finally {
      releaseLock();
    }
  }

  /** Lowers an unused limit; returns the highest load since the last call. */
  @Override
  public long decayInFlightLimit(long periods) {
    acquireLock();
    try {
      return inFlightLimiter.decayUnusedLimit(periods);
    } finally {
      releaseLock();
    }
  }

  private void giveUp(
      LaneSend send, Outcome outcome, GiveUpReason reason, @Nullable TransportException failure) {
    send.state = State.OVER;
    dispatcher.outcomes.endAsFailed(
        send, () -> send.createFailure(outcome, reason.explanation, failure));
    KeySendQueue queue = send.queue;
    sequenceAssigner.releaseNumber(send, outcome);
    if (queue != null) {
      queue.releaseNumber(send, outcome);
      queue.failedUntilDeadline |= reason == GiveUpReason.DEADLINE;
    }
  }

  /** The outcome of a message that the closing gives up. */
  @Override
  public Outcome outcomeAtClose(LaneSend send) {
    acquireLock();
    try {
      if (send.lane() == this) {
        return send.attempts.outcomeIfAbandoned(send.state == State.IN_FLIGHT);
      }
    } finally {
      releaseLock();
    }
    return send.lane().outcomeAtClose(send);
  }
}
