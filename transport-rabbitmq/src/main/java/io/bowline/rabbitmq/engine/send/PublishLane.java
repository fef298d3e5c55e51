// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.TopicLane;
import io.bowline.rabbitmq.engine.send.PendingConfirms.MessageDestination;
import io.bowline.rabbitmq.engine.send.RabbitSend.ReturnReason;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The sends of one lane: those that wait, in the order of the calls, and those in flight on its
 * channel. When a send may have to be repeated, all that wait behind it fail too, so that none
 * overtakes its next attempt. Results are reported outside the lock. Thread-safe.
 */
final class PublishLane {
  private final TopicLane name;
  private final PublishLaneScheduler queue;
  private final Deque<RabbitSend> waitingSends = new ArrayDeque<>();
  private @Nullable PublishChannel channel;

  /** When the broker last answered something ahead of this lane's sends. */
  private long lastProgressNanos;

  /** The threads that are reporting failures; nothing is written until they have finished. */
  private int threadsReportingFailures;

  /** Whether the broker accepts messages of this lane; until then they are written one by one. */
  private boolean pipeliningAllowed;

  /** Whether the last message was written alone, so that the next one waits for its result. */
  private boolean lastWrittenAlone;

  /** Whether nothing was written yet on the lane's channel. */
  private boolean channelUnused;

  private boolean scheduledForPublishing;
  private boolean pausedForLookUp;
  private boolean retired;

  /**
   * Whether the exchange is known to route by tags, because a message of this lane with its tag as
   * routing key has reached a queue.
   */
  volatile boolean routesByTag;

  /** Creates the exceptions for sends that have timed out. */
  interface TimeoutFailureFactory {
    TransportException unansweredFailure(Outgoing message);

    TransportException unpublishedFailure(Outgoing message);
  }

  PublishLane(TopicLane name, PublishLaneScheduler queue, long now) {
    this.name = name;
    this.queue = queue;
    this.lastProgressNanos = now;
  }

  TopicLane name() {
    return name;
  }

  /** Adds a send; false if this lane is retired or the queue is closed. */
  synchronized boolean tryAdd(RabbitSend publication) {
    if (retired || queue.isClosed()) {
      return false;
    }
    waitingSends.addLast(publication);
    if (waitingSends.size() == 1) {
      scheduleIfWaiting();
    }
    return true;
  }

  /** Schedules this lane on the publishing thread, if a send waits. */
  synchronized void scheduleIfWaiting() {
    if (!scheduledForPublishing && !waitingSends.isEmpty()) {
      scheduledForPublishing = true;
      queue.schedule(this);
    }
  }

  /**
   * Called when the publishing thread takes up this scheduled lane; returns {@link #nextToWrite}.
   */
  synchronized @Nullable RabbitSend beginPublishing() {
    scheduledForPublishing = false;
    return nextToWrite();
  }

  /** The send that is to be written next, or null. */
  synchronized @Nullable RabbitSend nextToWrite() {
    return threadsReportingFailures > 0 || pausedForLookUp ? null : waitingSends.peekFirst();
  }

  /** When the oldest send without a result was accepted, if there is one. */
  synchronized OptionalLong oldestAcceptedNanos() {
    RabbitSend inFlight = oldestInFlight();
    RabbitSend oldest = inFlight == null ? waitingSends.peekFirst() : inFlight;
    return oldest == null ? OptionalLong.empty() : OptionalLong.of(oldest.acceptedAtNanos());
  }

  private @Nullable RabbitSend oldestInFlight() {
    return channel == null ? null : channel.pendingConfirms().oldestAwaited();
  }

  /** Fails the first send, unless it has a result already. Those behind it continue. */
  void failFirstWaiting(RabbitSend first, TransportException why) {
    synchronized (this) {
      if (waitingSends.peekFirst() != first) {
        return;
      }
      waitingSends.removeFirst();
    }
    first.fail(why);
  }

  /** Holds all sends until {@link #resumeAfterLookUp}. */
  synchronized void pauseForLookUp() {
    pausedForLookUp = true;
  }

  synchronized void resumeAfterLookUp() {
    pausedForLookUp = false;
    scheduleIfWaiting();
  }

  /** Fails the waiting sends that were accepted up to this time. */
  void failWaitingAcceptedUpTo(long cutoffNanos, TransportException why) {
    List<RabbitSend> refused = new ArrayList<>();
    synchronized (this) {
      while (!waitingSends.isEmpty()
          && waitingSends.getFirst().acceptedAtNanos() - cutoffNanos <= 0) {
        refused.add(waitingSends.removeFirst());
      }
    }
    refused.forEach(each -> each.fail(why));
  }

  synchronized @Nullable PublishChannel channel() {
    return channel;
  }

  synchronized boolean needsChannel() {
    return channel == null && !waitingSends.isEmpty();
  }

  /** Takes a channel without unanswered messages; false if the lane needs none. */
  synchronized boolean tryAttach(PublishChannel free) {
    if (!needsChannel()) {
      return false;
    }
    channel = free;
    channelUnused = true;
    scheduleIfWaiting();
    return true;
  }

  /** Gives up this channel for another lane; false if it is in use. */
  synchronized boolean tryDetach(PublishChannel wanted) {
    if (channel != wanted) {
      return true;
    }
    if (!wanted.pendingConfirms().isEmpty() || (channelUnused && !waitingSends.isEmpty())) {
      return false;
    }
    channel = null;
    scheduleIfWaiting();
    return true;
  }

  /**
   * Moves the first send into flight; false if it has to wait until the lane is woken.
   *
   * @param mayCloseChannel whether the broker may close the channel over it, which would lose the
   *     confirms of other messages in flight
   * @param othersAwaitChannel whether other lanes wait for a channel
   */
  synchronized boolean tryBeginSend(
      RabbitSend first,
      PublishChannel sendChannel,
      long sequence,
      boolean mayCloseChannel,
      boolean othersAwaitChannel) {
    if (channel != sendChannel || nextToWrite() != first) {
      scheduleIfWaiting();
      return false;
    }
    boolean single = mayCloseChannel || !pipeliningAllowed;
    PendingConfirms pending = sendChannel.pendingConfirms();
    if (((single || lastWrittenAlone) && pending.hasAwaitedSends())
        || !pending.tryAdd(first, sequence, othersAwaitChannel)) {
      return false;
    }
    waitingSends.removeFirst();
    lastWrittenAlone = single;
    channelUnused = false;
    return true;
  }

  /**
   * Undoes {@link #tryBeginSend} for a send of which no byte was written, unless it has a result.
   */
  synchronized void requeueUnwritten(RabbitSend last, PublishChannel sendChannel) {
    if (channel == sendChannel && sendChannel.pendingConfirms().withdrawLast()) {
      waitingSends.addFirst(last);
    }
  }

  synchronized void onReturned(
      PublishChannel sendChannel, MessageDestination address, ReturnReason why) {
    if (channel == sendChannel) {
      sendChannel.pendingConfirms().markReturned(address, why);
    }
  }

  /** Removes and returns acknowledged messages, whose results the caller reports. */
  synchronized List<RabbitSend> onAcked(
      PublishChannel sendChannel, long confirmNumber, boolean multiple) {
    if (channel != sendChannel) {
      return List.of();
    }
    List<RabbitSend> answered =
        sendChannel.pendingConfirms().removeAnswered(confirmNumber, multiple);
    pipeliningAllowed |= lastWrittenAlone;
    if (!sendChannel.pendingConfirms().isFull()) {
      scheduleIfWaiting();
    }
    return answered;
  }

  /**
   * Fails and returns messages that a queue refused. The waiting ones fail without being written,
   * since each would reach the other groups now, and again at its next attempt.
   */
  List<RabbitSend> onNacked(PublishChannel sendChannel, long confirmNumber, boolean multiple) {
    List<RabbitSend> refused;
    synchronized (this) {
      if (channel != sendChannel) {
        return List.of();
      }
      refused = sendChannel.pendingConfirms().removeAnswered(confirmNumber, multiple);
      suspendWrites();
    }
    reportFailures(refused, each -> RabbitErrorClassifier.nackFailure(each.message()));
    return refused;
  }

  /** Fails the sends in flight on a channel that has ended. Further calls have no effect. */
  void onChannelEnded(PublishChannel endedChannel, ShutdownSignalException reason) {
    List<RabbitSend> cut;
    synchronized (this) {
      if (channel != endedChannel) {
        return;
      }
      channel = null;
      cut = endedChannel.pendingConfirms().removeAll();
      suspendWrites();
    }
    // The broker discards the message that it refuses and all later ones, so the last one is
    // certainly not stored.
    reportFailures(
        cut,
        each ->
            endedChannel.pendingConfirms().isLast(each)
                    && RabbitErrorClassifier.isCausedByExchange(
                        reason, each.route().exchange(each.message()))
                ? RabbitErrorClassifier.exchangeRefusedFailure(each.message(), reason)
                : RabbitErrorClassifier.channelEndedFailure(each.message(), reason));
  }

  /**
   * Fails sends that have waited this long since the last answer to something ahead of them.
   *
   * @param lowestAnsweredSequence the lowest sequence that was answered since the last call
   */
  void failOverdue(
      long now, long lowestAnsweredSequence, long timeoutNanos, TimeoutFailureFactory timeouts) {
    List<RabbitSend> late;
    boolean written;
    synchronized (this) {
      if (lowestAnsweredSequence < progressSequenceBound()) {
        lastProgressNanos = now;
      }
      OptionalLong oldest = oldestAcceptedNanos();
      if (oldest.isEmpty()
          || now - lastProgressNanos < timeoutNanos
          || now - oldest.getAsLong() < timeoutNanos) {
        return;
      }
      PublishChannel on = channel;
      written = on != null && on.pendingConfirms().hasAwaitedSends();
      if (on != null && written) {
        late =
            on.pendingConfirms()
                .removeOverdue(each -> now - each.acceptedAtNanos() >= timeoutNanos);
      } else {
        late = new ArrayList<>();
        while (!waitingSends.isEmpty()
            && now - waitingSends.getFirst().acceptedAtNanos() >= timeoutNanos) {
          late.add(waitingSends.removeFirst());
        }
      }
      suspendWrites();
    }
    reportFailures(
        late,
        each ->
            written
                ? timeouts.unansweredFailure(each.message())
                : timeouts.unpublishedFailure(each.message()));
  }

  /**
   * Returns the write sequence number below which a broker's answer, on any channel, counts as
   * progress for this lane and restarts its timeout.
   */
  private long progressSequenceBound() {
    RabbitSend inFlight = oldestInFlight();
    if (inFlight != null) {
      return inFlight.writeSequence();
    }
    if (channel != null && channel.pendingConfirms().isFull()) {
      return channel.pendingConfirms().lastWriteSequence() + 1;
    }
    return pausedForLookUp ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  /**
   * Stops the lane's writes while failures are reported. Called with the lock held, before {@link
   * #reportFailures}.
   */
  private void suspendWrites() {
    threadsReportingFailures++;
    pipeliningAllowed = false;
    lastWrittenAlone = false;
  }

  /**
   * Reports failures, and then fails the sends behind them, including those that are added
   * meanwhile. That ends, because a caller that receives a failure holds back later messages.
   */
  private void reportFailures(
      List<RabbitSend> failed, Function<RabbitSend, TransportException> failureFactory) {
    boolean repeated = false;
    try {
      for (RabbitSend each : failed) {
        TransportException failure = failureFactory.apply(each);
        repeated |= failure.verdict() != Verdict.REFUSED && !each.isTimedOutPlaceholder();
        each.fail(failure);
      }
    } finally {
      for (List<RabbitSend> behind = drainWaitingOrResume(repeated);
          !behind.isEmpty();
          behind = drainWaitingOrResume(true)) {
        behind.forEach(each -> each.fail(queue.behindFailedSendFailure(each.message())));
      }
    }
  }

  /** Returns the waiting sends if they have to fail, and resumes the writes if there are none. */
  private synchronized List<RabbitSend> drainWaitingOrResume(boolean failWaiting) {
    List<RabbitSend> behind = failWaiting ? removeWaiting() : List.of();
    if (behind.isEmpty()) {
      threadsReportingFailures--;
      scheduleIfWaiting();
    }
    return behind;
  }

  synchronized List<RabbitSend> removeWaiting() {
    List<RabbitSend> all = new ArrayList<>(waitingSends);
    waitingSends.clear();
    return all;
  }

  /**
   * Retires this lane, so that it can be removed, if it has no channel, no sends and no running
   * work. Returns whether it was retired.
   */
  synchronized boolean retireIfIdle() {
    retired =
        channel == null
            && waitingSends.isEmpty()
            && threadsReportingFailures == 0
            && !pausedForLookUp;
    if (retired && scheduledForPublishing) {
      queue.unschedule(this);
    }
    return retired;
  }
}
