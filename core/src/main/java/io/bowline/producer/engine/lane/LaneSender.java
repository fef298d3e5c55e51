// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.NumberUsedException;
import io.bowline.message.StampText;
import io.bowline.message.engine.Digest;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.flow.LaneFlow;
import io.bowline.producer.engine.flow.ProducerFlow;
import io.bowline.producer.engine.flow.WindowShare;
import io.bowline.producer.engine.lane.LaneSend.State;
import io.bowline.producer.engine.send.SendAttempts;
import io.bowline.producer.engine.send.SendAttempts.Next;
import io.bowline.producer.engine.send.SendAttempts.Reason;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of one lane. It assigns their numbers and hands them over under one lock, so
 * that numbers and sends have the same order. The {@link KeySendQueue} of a key decides which of
 * its messages may go, and the {@link LaneFlow} and the {@link LanePause} decide when; meanwhile
 * they wait in a {@link WaitQueue}, without a number before their first attempt. Thread-safe.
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
 * records the confirm, and then reads whether messages wait. {@link #leave} publishes that they
 * wait, and then reads whether a confirm is recorded. Both use volatile access, so at least one of
 * the two sees the other's write, and applies the confirm.
 */
final class LaneSender implements LaneSend.Lane, UnconfirmedNumbers.Settling {
  private final LaneId laneId;
  private final SendDispatcher dispatcher;
  private final KeySendQueues queues;
  private final LaneChain chain;
  private final Digest digests;
  private final StampText stamp = new StampText();
  private final LaneLock lock = new LaneLock();
  private final WaitQueue waitQueue = new WaitQueue();
  private final LanePause pause = new LanePause();

  /** Null if only the messages of one key keep their order. */
  private final @Nullable LaneOrder order;

  final LaneFlow flow;
  final WindowShare share;
  final LaneWatermarks watermarks;

  /** Confirms that the progress thread has yet to apply. */
  private final AtomicInteger confirmsWaiting = new AtomicInteger();

  /** How many queues have messages that wait for results. */
  private int awaiting;

  /** A copy of {@link #awaiting} for threads without the lock. */
  private volatile int seenAwaiting;

  private long arrivals;

  /** Messages of another routing are diverted to their topic; null while that holds all. */
  private LaneSend.@Nullable Route routing;

  /** Whether the wait queue must be checked again. */
  private boolean waitQueueChanged;

  /** The last failure since the last confirm, other than a refusal. */
  private volatile @Nullable TransportException lastFailure;

  LaneSender(LaneId laneId, SendDispatcher dispatcher, KeySendQueues queues, WindowShare share) {
    this.share = share;
    this.flow = dispatcher.flow.lane(share, this::resume);
    this.laneId = laneId;
    this.dispatcher = dispatcher;
    this.queues = queues;
    this.order = dispatcher.ordersLanes ? new LaneOrder(queues.arePipelined()) : null;
    this.chain = new LaneChain(laneId.lane(), dispatcher.stamping.instance.previous());
    this.digests = new Digest(laneId.topic());
    this.watermarks = new LaneWatermarks(laneId, this, chain, dispatcher);
  }

  /** From now on, accepts only the messages of this routing, or none. */
  void accepts(LaneSend.@Nullable Route only) {
    locked(() -> routing = only);
  }

  void withKeys(Consumer<KeySendQueues> action) {
    locked(() -> action.accept(queues));
  }

  /** Skips a lane that is locked for long, since the caller holds the lock of its own. */
  void forgetSomeKeys() {
    if (lock.tryLockSoon()) {
      try {
        queues.forgetSome();
      } finally {
        lock.unlock();
      }
    }
  }

  @Override
  public void pass(LaneSend send, LaneSend.Lane to) {
    locked(() -> send.goesTo(to));
  }

  /** Accepts a message that was offered before, and that its topic has given this lane. */
  void acceptDiverted(LaneSend send) {
    locked(() -> accept(send, dispatcher.clock.nanos()));
  }

  /** Locks, and applies confirms that arrived. */
  void enter() {
    lock.lock();
    applyConfirms();
  }

  /**
   * Unlocks. A thread that confirms a message checks whether others wait, and otherwise leaves the
   * rest to this thread, which checks in the opposite order.
   */
  void leave() {
    if (lock.getHoldCount() == 1) {
      admitInOrder();
      while (publishWaiting() && chain.isBehind()) {
        applyConfirms();
        admitInOrder();
      }
      if (waitQueueChanged) {
        waitQueueChanged = false;
        flow.wake();
      }
    }
    lock.unlock();
  }

  void locked(Runnable action) {
    enter();
    try {
      action.run();
    } finally {
      leave();
    }
  }

  /** Lets threads without the lock see whether messages wait for results, and returns that. */
  private boolean publishWaiting() {
    if (seenAwaiting != awaiting) {
      seenAwaiting = awaiting;
    }
    return awaiting > 0;
  }

  private void applyConfirms() {
    if (chain.isBehind()) {
      chain.settle(this);
    }
  }

  @Override
  public void confirmed(KeySendQueue queue, long keyNumber) {
    queue.answered();
    if (queue.confirmed(keyNumber)) {
      dispatcher.reordered(laneId.topic(), "", keyNumber);
    }
    if (queue.awaitsAnswers) {
      sendNext(queue, dispatcher.clock.nanos());
    }
  }

  @Override
  public void confirmed(LaneSend send) {
    chain.announced(send);
    stored(send, send.queue);
    if (send.queue != null) {
      sendNext(send.queue, dispatcher.clock.nanos());
    }
  }

  @Override
  public void offer(LaneSend send) {
    send.digest = digests.of(send.message.body()); // outside the lock: bodies may be large
    enter();
    try {
      if (send.routing() == routing) {
        accept(send, dispatcher.clock.nanos());
        return;
      }
    } finally {
      leave();
    }
    send.routing().divert(List.of(send));
  }

  /** Takes messages of one routing. */
  @Override
  public void offer(List<LaneSend> sends) {
    LaneSend.Route by = sends.get(0).routing();
    for (LaneSend send : sends) {
      send.digest = digests.of(send.message.body());
    }
    enter();
    try {
      if (by == routing) {
        long now = dispatcher.clock.nanos();
        for (LaneSend send : sends) {
          accept(send, now);
        }
        return;
      }
    } finally {
      leave();
    }
    by.divert(sends);
  }

  /** Accepts a message, unless a closing has given it up. */
  private void accept(LaneSend send, long now) {
    if (!send.unresolved) {
      return;
    }
    send.attempts.accepted(now);
    send.arrival = ++arrivals;
    if (order == null) {
      admit(send, now);
    } else {
      order.add(send);
    }
  }

  private void admitInOrder() {
    boolean moved = true;
    while (order != null && moved) {
      moved = admitNext(order, dispatcher.clock.nanos());
    }
  }

  /** Ends, resumes or admits one message; false if all have to wait. */
  private boolean admitNext(LaneOrder ordered, long now) {
    LaneSend late = ordered.removeLate(send -> isLate(send, now));
    if (late != null) {
      drop(late);
      return true;
    }
    LaneSend resumed = ordered.resumed();
    if (resumed != null) {
      if (resumed.queue == null) {
        enqueue(resumed);
      } else {
        sendNext(resumed.queue, now);
      }
      drain();
      return true;
    }
    LaneSend next = ordered.admit();
    if (next != null) {
      admit(next, now);
    }
    return next != null;
  }

  private boolean claimPlace(@Nullable LaneSend send) {
    return order == null || (send != null && send.state != State.OVER && order.claim(send));
  }

  private void admit(LaneSend send, long now) {
    KeySendQueue queue = send.key == null ? null : queues.queue(send.key);
    send.queue = queue;
    if (queue != null && send.binaryKey) {
      queue.binaryKey = true;
    }
    if (send.isCancelled()) {
      reject(send, Reason.CANCELLED.why, null);
    } else if (queue != null && queue.tooLow(send)) {
      reject(send, Reason.NUMBER_WENT_BACK.why, new NumberUsedException(send.number));
    } else if (!isOpen()) {
      if (queue == null) {
        enqueue(send);
      } else {
        queue.add(send);
        sendNext(queue, now);
      }
      drain(); // on the caller's thread, so that callers cannot keep ahead of the wait queue
    } else if (queue == null || queue.admit(send)) {
      begin(send, now);
    } else {
      countIfWaiting(queue);
    }
  }

  /** Whether a message may be handed over without waiting in the wait queue. */
  private boolean isOpen() {
    return waitQueue.isEmpty() && !pause.isOn() && flow.isOpen();
  }

  /** Whether messages wait for a probe. Needs no lock. */
  boolean isPaused() {
    return pause.isOn() && !share.isEmpty();
  }

  private void enqueue(LaneSend send) {
    waitQueue.add(send);
    flow.startWaiting();
    waitQueueChanged = true;
  }

  private void resume(Runnable first) {
    enter();
    try {
      first.run();
      drain();
    } finally {
      leave();
    }
  }

  /** Hands over messages of the wait queue, as far as limit and pause allow. */
  private void drain() {
    while (!waitQueue.isEmpty()
        && (pause.isOn() ? pause.mayProbe(waitQueue.hasUntried()) : flow.claim())) {
      LaneSend entry = pause.isOn() ? waitQueue.removeLeastTried() : waitQueue.removeOldest();
      long now = dispatcher.clock.nanos();
      KeySendQueue queue = entry.queue;
      if (claimPlace(queue == null ? entry : queue.peek())) {
        LaneSend next = queue == null ? entry : queue.next();
        if (next != null && next.state != State.OVER) {
          start(next, now);
        }
      }
      if (queue != null) {
        sendNext(queue, now);
      }
    }
    waitQueueChanged = false;
    flow.resumed(!waitQueue.isEmpty());
  }

  /** Starts the messages of a key as far as its order allows, or puts it into the wait queue. */
  private void advance(KeySendQueue queue, long now) {
    for (LaneSend next = queue.peek(); next != null && !queue.queued; next = queue.peek()) {
      long waited = now - next.attempts.accepted();
      if (isLate(next, now)) {
        if (queue.next() != null) {
          drop(next);
        }
      } else if (!claimPlace(next)) {
        return;
      } else if (!isOpen()) {
        enqueue(next);
      } else if (queue.next() != null) {
        if (!queue.pipelined() && next.state != State.FAILED) {
          dispatcher.waitedForKey(laneId.topic(), waited, ++queue.waitedInARow);
        }
        attempt(next, now);
      }
    }
  }

  private void start(LaneSend send, long now) {
    if (isLate(send, now)) {
      drop(send);
    } else {
      attempt(send, now);
    }
  }

  /** Whether it is too late for the next attempt of a message, or it was given up or cancelled. */
  private boolean isLate(LaneSend send, long now) {
    if (!send.unresolved || send.isCancelled()) {
      return true;
    }
    SendAttempts attempts = send.attempts;
    if (send.state == State.FAILED) {
      return !attempts.mayTry(now);
    }
    SendTimes times = dispatcher.times;
    boolean waited = now - attempts.accepted() > times.checkInterval();
    if (waited && !times.fixed() && (send.queue == null || !send.queue.stuck)) {
      attempts.accepted(Math.max(attempts.accepted(), flow.lastConfirm(now)));
    }
    return now - attempts.accepted() > times.firstTry();
  }

  /** Ends a message that {@link #isLate}; its key counts it as in flight. */
  private void drop(LaneSend send) {
    KeySendQueue queue = send.queue;
    if (send.state == State.FAILED) {
      Reason reason = send.isCancelled() ? Reason.CANCELLED : Reason.DEADLINE;
      giveUp(send, send.attempts.unconfirmed(), reason, lastFailure);
      if (queue != null) {
        queue.answered();
      }
      return;
    }
    if (queue != null) {
      queue.neverBegins(send);
    }
    if (send.isCancelled()) {
      reject(send, Reason.CANCELLED.why, null);
      return;
    }
    boolean byKey = queue != null && (queue.stuck || flow.isOpen());
    Reason reason = pause.isOn() ? Reason.PAUSED : byKey ? Reason.HELD_BACK : Reason.NO_TURN;
    reject(send, reason.why + " (lane " + laneId.lane() + ")", pause.isOn() ? lastFailure : null);
  }

  private void attempt(LaneSend send, long now) {
    if (send.state == State.FAILED) {
      handOver(send, now);
    } else {
      begin(send, now);
    }
  }

  /** Numbers the message and hands it over. */
  private void begin(LaneSend send, long now) {
    if (send.queue != null) {
      send.queue.begins(send);
    }
    send.laneNumber = chain.begin(send);
    send.numbered(send.laneNumber);
    send.outgoing = dispatcher.stamping.stamped(send, laneId, stamp);
    handOver(send, now);
  }

  private void reject(LaneSend send, String why, @Nullable Throwable cause) {
    send.state = State.OVER;
    dispatcher.outcomes.rejected(send, why, cause);
  }

  private void handOver(LaneSend send, long now) {
    int attempt = send.attempts.tried();
    send.state = State.IN_FLIGHT;
    send.tryBegan = now;
    send.progressAt = now;
    flow.handedOver(send.size);
    send.startCounting(attempt);
    pause.handedOver(send, attempt);
    if (order != null) {
      order.handedOver(send);
    }
    dispatcher.give(
        Objects.requireNonNull(send.outgoing, "not stamped"),
        attempt == 1 ? send : new LaterAttempt(send, attempt));
  }

  /** Receives the result of a retry; the {@link LaneSend} receives that of the first attempt. */
  private record LaterAttempt(LaneSend send, int attempt) implements SendCallback {
    @Override
    public void confirmed(Receipt receipt) {
      send.lane().attemptConfirmed(send, attempt, receipt);
    }

    @Override
    public void failed(TransportException failure) {
      send.lane().attemptFailed(send, attempt, failure);
    }

    @Override
    public boolean isInRun() {
      return send.isInRun();
    }
  }

  /**
   * Resends the failed messages of a key, in order and unchanged; then those that waited behind
   * them.
   */
  private void resend(KeySendQueue queue) {
    resume(
        () -> {
          queue.resend();
          sendNext(queue, dispatcher.clock.nanos());
        });
  }

  private void resend(LaneSend unkeyed) {
    resume(
        () -> {
          if (unkeyed.state == State.FAILED) {
            enqueue(unkeyed);
          }
        });
  }

  /**
   * Called by a client's thread, which must not wait. A confirm that it cannot apply goes to the
   * progress thread; later confirms of the lane follow it there, so that their order is kept.
   */
  @Override
  public void attemptConfirmed(LaneSend send, int attempt, Receipt receipt) {
    flow.noteConfirm();
    int counted = send.stopCounting();
    if (counted == attempt) {
      flow.confirmed(send.size, send.tryBegan);
    } else if (counted != 0) {
      flow.ended(send.size);
    }
    if (!confirmedAtOnce(send, attempt, receipt)) {
      confirmsWaiting.incrementAndGet();
      dispatcher.threads.soon(() -> confirmedLater(send, receipt));
    }
  }

  /**
   * Applies a confirm without waiting: returns false, and changes nothing, if earlier messages are
   * unconfirmed and the lane is locked. Messages that waited for this one are started at once,
   * except from within a hand-over: a transport that answers immediately would recurse.
   */
  private boolean confirmedAtOnce(LaneSend send, int attempt, Receipt receipt) {
    if (order == null && attempt == 1 && !pause.awaitsConfirm() && chain.confirmedInOrder(send)) {
      dispatcher.outcomes.confirmed(send, receipt);
      if (seenAwaiting > 0 && !lock.isHeldByCurrentThread()) {
        applyConfirmsSoon();
      }
      return true;
    }
    if (confirmsWaiting.get() > 0 || !lock.tryLockSoon()) {
      return false;
    }
    try {
      applyConfirms();
      KeySendQueue queue = send.queue;
      boolean moves = queue != null && !queue.nothingWaits();
      if (moves && lock.getHoldCount() > 1) {
        return false;
      }
      confirm(send, receipt, queue);
      return true;
    } finally {
      leave();
    }
  }

  private void applyConfirmsSoon() {
    if (lock.tryLockSoon()) {
      applyConfirms();
      leave();
    } else {
      dispatcher.threads.soon(() -> locked(this::applyConfirms));
    }
  }

  private void confirmedLater(LaneSend send, Receipt receipt) {
    try {
      locked(() -> confirm(send, receipt, send.queue));
    } finally {
      confirmsWaiting.decrementAndGet();
    }
  }

  private void confirm(LaneSend send, Receipt receipt, @Nullable KeySendQueue queue) {
    laneConfirmed();
    if (!chain.isOver(send)) {
      chain.confirmed(send);
      stored(send, queue);
    }
    dispatcher.outcomes.confirmed(send, receipt);
    if (queue != null) {
      sendNext(queue, dispatcher.clock.nanos());
    }
  }

  /** Any thread may ask. */
  @Nullable TransportException lastFailure() {
    return lastFailure;
  }

  /** Frees the room of a message, if an attempt is still counted. */
  private void stopCounting(LaneSend send) {
    if (send.stopCounting() != 0) {
      flow.ended(send.size);
    }
  }

  private void laneConfirmed() {
    if (lastFailure != null) { // a volatile write for each confirm would be slow
      lastFailure = null;
    }
    if (pause.confirmed()) {
      flow.restart();
      waitQueueChanged = true;
    }
  }

  private void stored(LaneSend send, @Nullable KeySendQueue queue) {
    stopCounting(send); // a retry may have begun while the confirm was on its way
    pause.inconclusive(send);
    send.attempts.stored();
    if (order != null && send.state == State.IN_FLIGHT) {
      order.answered(send, false);
    }
    if (queue != null && send.state != State.OVER) {
      if (send.state == State.IN_FLIGHT) {
        queue.answered();
      } else {
        queue.removeFailed(send);
      }
      if (send.keyNumber != null && queue.confirmed(send.keyNumber) && !send.again) {
        dispatcher.reordered(laneId.topic(), send.id, send.number);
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
    KeySendQueue stopped = send.queue != null && send.queue.pipelined() ? send.queue : null;
    if (stopped != null) {
      stopped.failureReported();
    }
    if (order != null) {
      order.unhandledFailures.incrementAndGet();
    }
    if ((stopped != null || order != null) && lock.tryLockBriefly()) {
      leave();
    }
    dispatcher.threads.soon(
        () -> {
          locked(() -> failed(send, attempt, failure));
          if (stopped != null) {
            locked(() -> endStop(stopped));
          }
          if (order != null) {
            locked(order.unhandledFailures::decrementAndGet);
          }
        });
    if (failure.verdict() != Verdict.UNKNOWN && !failure.isOfMessage()) {
      dispatcher.notStored.accept(laneId.topic());
    }
  }

  private void endStop(KeySendQueue queue) {
    queue.failureHandled();
    sendNext(queue, dispatcher.clock.nanos());
  }

  /** Handles a failed attempt. It changes nothing if the attempt was given up as overdue before. */
  private void failed(LaneSend send, int attempt, TransportException failure) {
    if (send.state != State.IN_FLIGHT || chain.isOver(send) || attempt != send.attempts.count()) {
      return;
    }
    long now = dispatcher.clock.nanos();
    KeySendQueue queue = send.queue;
    Next next = send.attempts.failed(failure.verdict(), now, dispatcher.random);
    laneFailed(send, failure, next instanceof Next.TryAgain);
    if (order != null) {
      order.answered(send, next instanceof Next.TryAgain);
    }
    if (queue != null) {
      queue.answered();
    }
    if (next instanceof Next.TryAgain later) {
      send.state = State.FAILED;
      chain.failed(send);

      dispatcher.retrying(send, failure);
      if (queue == null) {
        dispatcher.threads.again(later.delay(), () -> resend(send));
      } else {
        queue.failed(send, later.delay());
      }
    } else if (next instanceof Next.GiveUp over) {
      giveUp(send, over.outcome(), over.reason(), failure);
    }
    if (queue != null) {
      sendNext(queue, now);
    }
  }

  private void laneFailed(LaneSend send, TransportException failure, boolean retried) {
    if (failure.verdict() == Verdict.REFUSED) {
      pause.inconclusive(send);
      stopCounting(send);
      return;
    }
    lastFailure = failure;
    flow.failed(send.size);
    stopCounting(send);
    if (pause.failed(send, retried)) {
      int backOff = pause.backOff();
      dispatcher.planProbe(
          laneId, pause.failedProbes(), failure, () -> resume(() -> pause.backOffEnded(backOff)));
    }
  }

  /** After a result: plans the retry of failed messages, or starts the next ones. */
  private void sendNext(KeySendQueue queue, long now) {
    long delay = queue.planResend();
    if (delay >= 0) {
      dispatcher.threads.again(delay, () -> resend(queue));
    }
    advance(queue, now);
    countIfWaiting(queue);
  }

  /** Counts a queue while something in it waits. */
  private void countIfWaiting(KeySendQueue queue) {
    boolean waits = !queue.nothingWaits();
    if (waits != queue.awaitsAnswers) {
      queue.awaitsAnswers = waits;
      awaiting += waits ? 1 : -1;
    }
  }

  /**
   * Ends an attempt that is overdue or past its deadline, and a failed message whose retry is late.
   *
   * @return the nanoseconds until the deadline ends its attempt, or the largest value
   */
  @Override
  public long check(LaneSend send, ProducerFlow.Progress progress, long now) {
    enter();
    try {
      if (send.lane() != this) {
        return Long.MAX_VALUE; // it was diverted: the next check finds it
      }
      if (send.state == State.IN_FLIGHT) {
        return checkAttempt(send, progress, now);
      }
      if (send.state == State.FAILED && !send.attempts.mayTry(now)) {
        giveUp(send, send.attempts.unconfirmed(), Reason.DEADLINE, lastFailure);
        KeySendQueue queue = send.queue;
        if (queue != null) {
          queue.removeFailed(send);
          sendNext(queue, now);
        }
      }
      return Long.MAX_VALUE;
    } finally {
      leave();
    }
  }

  private long checkAttempt(LaneSend send, ProducerFlow.Progress progress, long now) {
    SendTimes times = dispatcher.times;
    if (send.tryBegan >= progress.oldest()) {
      send.progressAt = Math.max(send.progressAt, progress.at());
    }
    long left = times.deadline() - (now - send.attempts.accepted());
    boolean bound = times.fixed() || send.progressAt == send.tryBegan;
    if (now - send.progressAt > times.overdue() || (bound && left < 0)) {
      Reason reason = bound && left < 0 ? Reason.UNANSWERED : Reason.OVERDUE;
      failed(send, send.attempts.count(), new TransportException(Verdict.UNKNOWN, reason.why));
      return Long.MAX_VALUE;
    }
    return bound ? left : Long.MAX_VALUE;
  }

  /** Ends the messages that have waited in the wait queue for too long. */
  @Override
  public void checkLine(long now) {
    enter();
    try {
      flow.lastConfirm(now);
      for (LaneSend entry :
          waitQueue.remove(send -> send.state == State.OVER || isLate(send, now))) {
        if (entry.queue != null) {
          sendNext(entry.queue, now);
        } else if (entry.state != State.OVER) {
          drop(entry);
        }
      }
      waitQueueChanged |= !waitQueue.isEmpty();
      flow.resumed(!waitQueue.isEmpty());
    } finally {
      leave();
    }
  }

  /** Lowers an unused limit; returns the highest load since the last call. */
  @Override
  public long age(long periods) {
    enter();
    try {
      return flow.age(periods);
    } finally {
      leave();
    }
  }

  private void giveUp(
      LaneSend send, Outcome outcome, Reason reason, @Nullable TransportException failure) {
    send.state = State.OVER;
    dispatcher.outcomes.failed(send, () -> send.failure(outcome, reason.why, failure));
    KeySendQueue queue = send.queue;
    chain.givenUp(send, outcome);
    if (queue != null) {
      queue.givenUp(send, outcome);
      queue.stuck |= reason == Reason.DEADLINE;
    }
  }

  /** The outcome of a message that the closing gives up. */
  @Override
  public Outcome abandoned(LaneSend send) {
    enter();
    try {
      if (send.lane() == this) {
        return send.attempts.abandoned(send.state == State.IN_FLIGHT);
      }
    } finally {
      leave();
    }
    return send.lane().abandoned(send);
  }
}
