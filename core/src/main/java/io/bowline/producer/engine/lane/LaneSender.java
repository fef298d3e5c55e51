// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Digest;
import io.bowline.message.StampText;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.PendingSend;
import io.bowline.producer.engine.PendingSend.State;
import io.bowline.producer.engine.SendAttempts.Next;
import io.bowline.producer.engine.SendAttempts.Reason;
import io.bowline.producer.engine.watermark.LaneWatermarks;
import io.bowline.sequence.NumberUsedException;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of one lane. It assigns their numbers and hands them over under one lock, so
 * that numbers and sends have the same order. The {@link KeyQueue} of a key decides which of its
 * messages may go. The effects of confirms that arrive in order are applied by the next thread that
 * has the lock, unless messages wait for them. Thread-safe.
 */
public final class LaneSender implements UnconfirmedNumbers.Settling {
  private final LaneId laneId;
  public final SendDispatcher dispatcher;
  private final KeyQueues queues;
  private final LaneChain chain;
  private final Digest digests;
  private final StampText stamp = new StampText();
  private final LaneLock lock = new LaneLock();

  public final LaneWatermarks watermarks;
  final AtomicInteger confirmsWaiting = new AtomicInteger(); // for the progress thread to apply

  /** How many queues have messages that wait for results. */
  private int awaiting;

  /** The same, for threads without the lock. */
  private volatile int seenAwaiting;

  LaneSender(LaneId laneId, SendDispatcher dispatcher, KeyQueues queues) {
    this.laneId = laneId;
    this.dispatcher = dispatcher;
    this.queues = queues;
    this.chain = new LaneChain(laneId.lane(), dispatcher.stamping.previousEpoch());
    this.digests = new Digest(laneId.topic());
    this.watermarks = new LaneWatermarks(laneId, this, chain, dispatcher);
  }

  /** Locks, and applies confirms that arrived. */
  public void enter() {
    lock.lock();
    settle();
  }

  /**
   * Unlocks. A thread that confirms a message checks whether others wait, and otherwise leaves the
   * rest to this thread, which checks in the opposite order.
   */
  public void leave() {
    if (lock.getHoldCount() == 1) {
      while (showsAwaiting() && chain.isBehind()) {
        settle();
      }
    }
    lock.unlock();
  }

  private boolean showsAwaiting() {
    if (seenAwaiting != awaiting) {
      seenAwaiting = awaiting;
    }
    return awaiting > 0;
  }

  private void settle() {
    if (chain.isBehind()) {
      chain.settle(this);
    }
  }

  @Override
  public void confirmed(KeyQueue queue, long keyNumber) {
    queue.answered();
    if (queue.confirmed(keyNumber)) {
      dispatcher.reordered(laneId.topic(), "", keyNumber);
    }
    if (queue.awaitsAnswers) {
      sendNext(queue, dispatcher.clock.nanos());
    }
  }

  @Override
  public void confirmed(PendingSend send) {
    chain.announced(send);
    stored(send, send.queue);
    if (send.queue != null) {
      sendNext(send.queue, dispatcher.clock.nanos());
    }
  }

  /** Accepts a message, unless a closing has given it up. */
  public void offer(PendingSend send) {
    send.digest = digests.of(send.message.body()); // outside the lock: bodies may be large
    // Before checking whether it is unresolved: a closing checks in the opposite order.
    send.lane = this;
    enter();
    try {
      if (!send.unresolved) {
        return;
      }
      long now = dispatcher.clock.nanos();
      send.attempts.accepted(now);
      KeyQueue queue = send.key == null ? null : queues.queue(send.key);
      send.queue = queue;
      if (queue != null && queue.tooLow(send)) {
        reject(send, Reason.NUMBER_WENT_BACK, new NumberUsedException(send.number));
      } else if (queue == null || queue.admit(send)) {
        begin(send, queue, now);
      } else {
        note(queue);
      }
    } finally {
      leave();
    }
  }

  /** Starts waiting messages, as far as the order of the key allows. */
  private void advance(KeyQueue queue, long now) {
    for (PendingSend next = queue.next(); next != null; next = queue.next()) {
      if (next.unresolved) {
        begin(next, queue, now);
      } else {
        queue.neverBegins(next);
      }
    }
  }

  /** Numbers the message and hands it over, unless its deadline has passed. */
  private void begin(PendingSend send, @Nullable KeyQueue queue, long now) {
    if (!send.attempts.mayTry(now)) {
      if (queue != null) {
        queue.neverBegins(send);
      }
      reject(send, Reason.HELD_BACK, null);
      return;
    }
    if (queue != null) {
      queue.begins(send);
    }
    send.laneNumber = chain.begin(send);
    send.outgoing = dispatcher.stamping.stamped(send, laneId, stamp);
    handOver(send, now);
  }

  private void reject(PendingSend send, Reason reason, @Nullable Throwable cause) {
    send.state = State.OVER;
    dispatcher.outcomes.failed(send, send.failure(Outcome.REJECTED, reason.why, cause));
  }

  private void handOver(PendingSend send, long now) {
    int attempt = send.attempts.tried();
    send.state = State.IN_FLIGHT;
    send.tryBegan = now;
    dispatcher.give(this, send, attempt);
  }

  /**
   * Resends the failed messages of a key, in order and unchanged; then those that waited behind
   * them.
   */
  private void resend(KeyQueue queue) {
    enter();
    try {
      long now = dispatcher.clock.nanos();
      for (PendingSend send : queue.resend()) {
        if (queue.hasUnhandledFailure()) {
          // An earlier one failed again at once, and must not be overtaken.
          queue.answered();
          queue.failed(send, 0);
        } else if (!tryAgain(send, now)) {
          queue.answered();
        }
      }
      sendNext(queue, now);
    } finally {
      leave();
    }
  }

  private void resend(PendingSend unkeyed) {
    enter();
    try {
      if (unkeyed.state == State.FAILED) {
        tryAgain(unkeyed, dispatcher.clock.nanos());
      }
    } finally {
      leave();
    }
  }

  private boolean tryAgain(PendingSend send, long now) {
    boolean inTime = send.unresolved && send.attempts.mayTry(now);
    if (inTime) {
      handOver(send, now);
    } else {
      giveUp(send, send.attempts.unconfirmed(), Reason.DEADLINE, null);
    }
    return inTime;
  }

  /**
   * Handles a confirm on a client's thread, which must not wait: returns false, and changes
   * nothing, if earlier messages are unconfirmed and the lane is locked. Messages that waited for
   * this one are started at once, except from within a hand-over: a transport that answers
   * immediately would recurse.
   */
  boolean confirmedAtOnce(PendingSend send, int attempt, Receipt receipt) {
    if (attempt == 1 && chain.confirmedInOrder(send)) {
      dispatcher.outcomes.confirmed(send, receipt);
      if (seenAwaiting > 0 && !lock.isHeldByCurrentThread()) {
        settleSoon();
      }
      return true;
    }
    if (confirmsWaiting.get() > 0 || !lock.tryLockSoon()) {
      return false;
    }
    try {
      settle();
      KeyQueue queue = send.queue;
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

  private void settleSoon() {
    if (lock.tryLockSoon()) {
      settle();
      leave();
    } else {
      dispatcher.soon(
          () -> {
            enter();
            leave();
          });
    }
  }

  void confirmed(PendingSend send, Receipt receipt) {
    enter();
    try {
      confirm(send, receipt, send.queue);
    } finally {
      leave();
    }
  }

  private void confirm(PendingSend send, Receipt receipt, @Nullable KeyQueue queue) {
    if (!chain.isOver(send)) {
      chain.confirmed(send);
      stored(send, queue);
    }
    dispatcher.outcomes.confirmed(send, receipt);
    if (queue != null) {
      sendNext(queue, dispatcher.clock.nanos());
    }
  }

  private void stored(PendingSend send, @Nullable KeyQueue queue) {
    send.attempts.stored();
    if (queue != null && send.state != State.OVER) {
      if (send.state == State.IN_FLIGHT) {
        queue.answered();
      } else {
        queue.recovered(send);
      }
      if (send.keyNumber != null && queue.confirmed(send.keyNumber) && !send.again) {
        dispatcher.reordered(laneId.topic(), send.id, send.number);
      }
    }
    send.state = State.OVER;
  }

  /**
   * Stops new sends of a pipelined key as soon as a failure is reported, on the reporting thread;
   * whether it did. Then waits briefly for a hand-over that has begun before the stop.
   */
  boolean failureReported(PendingSend send) {
    KeyQueue queue = send.queue;
    if (queue == null || !queue.pipelined()) {
      return false;
    }
    queue.failureReported();
    if (lock.tryLockBriefly()) {
      leave();
    }
    return true;
  }

  /** Ends the stop that {@link #failureReported} began. */
  void failureHandled(PendingSend send) {
    enter();
    try {
      KeyQueue queue = send.queue;
      if (queue != null) {
        queue.failureHandled();
        sendNext(queue, dispatcher.clock.nanos());
      }
    } finally {
      leave();
    }
  }

  /** Handles a failed attempt. It changes nothing if the attempt was given up as overdue before. */
  void failed(PendingSend send, int attempt, TransportException failure) {
    enter();
    try {
      if (send.state != State.IN_FLIGHT || chain.isOver(send) || attempt != send.attempts.count()) {
        return;
      }
      long now = dispatcher.clock.nanos();
      KeyQueue queue = send.queue;
      Next next = send.attempts.failed(failure.verdict(), now, dispatcher.random);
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
    } finally {
      leave();
    }
  }

  /** After a result: plans the retry of failed messages, or starts the next ones. */
  private void sendNext(KeyQueue queue, long now) {
    long delay = queue.planResend();
    if (delay >= 0) {
      dispatcher.threads.again(delay, () -> resend(queue));
    }
    advance(queue, now);
    note(queue);
  }

  /** Counts a queue while something in it waits. */
  private void note(KeyQueue queue) {
    boolean waits = !queue.nothingWaits();
    if (waits != queue.awaitsAnswers) {
      queue.awaitsAnswers = waits;
      awaiting += waits ? 1 : -1;
    }
  }

  /** Gives up an attempt that the transport never answered. */
  public void giveUpOverdue(PendingSend send, long begunBefore) {
    enter();
    try {
      if (send.state == State.IN_FLIGHT && send.tryBegan - begunBefore < 0) {
        var overdue = new TransportException(Verdict.UNKNOWN, Reason.OVERDUE.why);
        failed(send, send.attempts.count(), overdue);
      }
    } finally {
      leave();
    }
  }

  private void giveUp(
      PendingSend send, Outcome outcome, Reason reason, @Nullable TransportException failure) {
    send.state = State.OVER;
    dispatcher.outcomes.failed(send, send.failure(outcome, reason.why, failure));
    KeyQueue queue = send.queue;
    chain.givenUp(send, outcome);
    if (queue != null) {
      queue.givenUp(send, outcome);
    }
  }

  /** The outcome of a message that the closing gives up. */
  public Outcome abandoned(PendingSend send) {
    enter();
    try {
      return send.attempts.abandoned(send.state == State.IN_FLIGHT);
    } finally {
      leave();
    }
  }
}
