// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.names.TopicLane;
import io.bowline.rabbitmq.engine.send.PendingConfirms.Address;
import io.bowline.rabbitmq.engine.send.Publication.Returned;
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
  private final PublishQueue queue;
  private final Deque<Publication> waiting = new ArrayDeque<>();
  private @Nullable PublishChannel channel;

  /** When the broker last answered something ahead of this lane's sends. */
  private long progressed;

  /** The threads that are reporting failures; nothing is written until they have finished. */
  private int reporting;

  /** Whether the broker accepts messages of this lane; until then they are written one by one. */
  private boolean accepted;

  /** Whether the last message was written alone, so that the next one waits for its result. */
  private boolean alone;

  /** Whether nothing was written yet on the lane's channel. */
  private boolean fresh;

  private boolean scheduled;
  private boolean lookingUp;
  private boolean retired;

  /** Whether a tag has led a message of this lane to a queue. */
  volatile boolean routesByTag;

  /** The failures of sends whose time is over. */
  interface Timeouts {
    TransportException unanswered(Outgoing message);

    TransportException unpublished(Outgoing message);
  }

  PublishLane(TopicLane name, PublishQueue queue, long now) {
    this.name = name;
    this.queue = queue;
    this.progressed = now;
  }

  TopicLane name() {
    return name;
  }

  /** Adds a send; false if this lane is retired or the queue is closed. */
  synchronized boolean add(Publication publication) {
    if (retired || queue.isClosed()) {
      return false;
    }
    waiting.addLast(publication);
    if (waiting.size() == 1) {
      wake();
    }
    return true;
  }

  /** Schedules this lane on the publishing thread, if a send waits. */
  synchronized void wake() {
    if (!scheduled && !waiting.isEmpty()) {
      scheduled = true;
      queue.schedule(this);
    }
  }

  /** Called when the publishing thread takes up this scheduled lane; returns {@link #first}. */
  synchronized @Nullable Publication beginTurn() {
    scheduled = false;
    return first();
  }

  /** The send that is to be written next, or null. */
  synchronized @Nullable Publication first() {
    return reporting > 0 || lookingUp ? null : waiting.peekFirst();
  }

  /** When the oldest send without a result was accepted, if there is one. */
  synchronized OptionalLong oldest() {
    Publication inFlight = oldestInFlight();
    Publication oldest = inFlight == null ? waiting.peekFirst() : inFlight;
    return oldest == null ? OptionalLong.empty() : OptionalLong.of(oldest.came());
  }

  private @Nullable Publication oldestInFlight() {
    return channel == null ? null : channel.pending().oldest();
  }

  /** Fails the first send, unless it has a result already. Those behind it continue. */
  void refuse(Publication first, TransportException why) {
    synchronized (this) {
      if (waiting.peekFirst() != first) {
        return;
      }
      waiting.removeFirst();
    }
    first.fail(why);
  }

  /** Holds all sends until {@link #endLookUp}. */
  synchronized void beginLookUp() {
    lookingUp = true;
  }

  synchronized void endLookUp() {
    lookingUp = false;
    wake();
  }

  /** Fails the waiting sends that were accepted up to this time. */
  void refuseUpTo(long moment, TransportException why) {
    List<Publication> refused = new ArrayList<>();
    synchronized (this) {
      while (!waiting.isEmpty() && waiting.getFirst().came() - moment <= 0) {
        refused.add(waiting.removeFirst());
      }
    }
    refused.forEach(each -> each.fail(why));
  }

  synchronized @Nullable PublishChannel channel() {
    return channel;
  }

  synchronized boolean needsChannel() {
    return channel == null && !waiting.isEmpty();
  }

  /** Takes a channel without unanswered messages; false if the lane needs none. */
  synchronized boolean attach(PublishChannel free) {
    if (!needsChannel()) {
      return false;
    }
    channel = free;
    fresh = true;
    wake();
    return true;
  }

  /** Gives up this channel for another lane; false if it is in use. */
  synchronized boolean detach(PublishChannel wanted) {
    if (channel != wanted) {
      return true;
    }
    if (!wanted.pending().isEmpty() || (fresh && !waiting.isEmpty())) {
      return false;
    }
    channel = null;
    wake();
    return true;
  }

  /**
   * Moves the first send into flight; false if it has to wait until the lane is woken.
   *
   * @param risky whether the broker may close the channel over it, which would lose the confirms of
   *     other messages in flight
   * @param draining whether other lanes wait for a channel
   */
  synchronized boolean begin(
      Publication first, PublishChannel on, long sequence, boolean risky, boolean draining) {
    if (channel != on || first() != first) {
      wake();
      return false;
    }
    boolean single = risky || !accepted;
    PendingConfirms pending = on.pending();
    if (((single || alone) && pending.isAwaited()) || !pending.add(first, sequence, draining)) {
      return false;
    }
    waiting.removeFirst();
    alone = single;
    fresh = false;
    return true;
  }

  /** Undoes {@link #begin} for a send of which no byte was written, unless it has a result. */
  synchronized void withdraw(Publication last, PublishChannel on) {
    if (channel == on && on.pending().withdraw()) {
      waiting.addFirst(last);
    }
  }

  synchronized void returned(PublishChannel on, Address address, Returned why) {
    if (channel == on) {
      on.pending().returned(address, why);
    }
  }

  /** Removes and returns acknowledged messages, whose results the caller reports. */
  synchronized List<Publication> acked(PublishChannel on, long number, boolean multiple) {
    if (channel != on) {
      return List.of();
    }
    List<Publication> answered = on.pending().answered(number, multiple);
    accepted |= alone;
    if (!on.pending().isFull()) {
      wake();
    }
    return answered;
  }

  /**
   * Fails and returns messages that a queue refused. The waiting ones fail without being written,
   * since each would reach the other groups now, and again at its next attempt.
   */
  List<Publication> nacked(PublishChannel on, long number, boolean multiple) {
    List<Publication> refused;
    synchronized (this) {
      if (channel != on) {
        return List.of();
      }
      refused = on.pending().answered(number, multiple);
      hold();
    }
    report(refused, each -> RabbitVerdicts.nacked(each.message()));
    return refused;
  }

  /** Fails the sends in flight on a channel that has ended. Further calls have no effect. */
  void ended(PublishChannel on, ShutdownSignalException reason) {
    List<Publication> cut;
    synchronized (this) {
      if (channel != on) {
        return;
      }
      channel = null;
      cut = on.pending().close();
      hold();
    }
    // The broker discards the message that it refuses and all later ones, so the last one is
    // certainly not stored.
    report(
        cut,
        each ->
            on.pending().isLast(each)
                    && RabbitVerdicts.names(reason, each.route().exchange(each.message()))
                ? RabbitVerdicts.forbidden(each.message(), reason)
                : RabbitVerdicts.cut(each.message(), reason));
  }

  /**
   * Fails sends that have waited this long since the last answer to something ahead of them.
   *
   * @param answered the lowest sequence that was answered since the last call
   */
  void failLate(long now, long answered, long patience, Timeouts timeouts) {
    List<Publication> late;
    boolean written;
    synchronized (this) {
      if (answered < position()) {
        progressed = now;
      }
      OptionalLong oldest = oldest();
      if (oldest.isEmpty() || now - progressed < patience || now - oldest.getAsLong() < patience) {
        return;
      }
      PublishChannel on = channel;
      written = on != null && on.pending().isAwaited();
      if (on != null && written) {
        late = on.pending().removeLate(each -> now - each.came() >= patience);
      } else {
        late = new ArrayList<>();
        while (!waiting.isEmpty() && now - waiting.getFirst().came() >= patience) {
          late.add(waiting.removeFirst());
        }
      }
      hold();
    }
    report(
        late,
        each ->
            written ? timeouts.unanswered(each.message()) : timeouts.unpublished(each.message()));
  }

  /** Answers to lower sequences than this are progress for this lane. */
  private long position() {
    Publication inFlight = oldestInFlight();
    if (inFlight != null) {
      return inFlight.sequence();
    }
    if (channel != null && channel.pending().isFull()) {
      return channel.pending().lastSequence() + 1;
    }
    return lookingUp ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  /**
   * Stops the lane's writes while failures are reported. Called with the lock held, before {@link
   * #report}.
   */
  private void hold() {
    reporting++;
    accepted = false;
    alone = false;
  }

  /**
   * Reports failures, and then fails the sends behind them, including those that are added
   * meanwhile. That ends, because a caller that receives a failure holds back later messages.
   */
  private void report(List<Publication> failed, Function<Publication, TransportException> why) {
    boolean repeated = false;
    try {
      for (Publication each : failed) {
        TransportException failure = why.apply(each);
        repeated |= failure.verdict() != Verdict.REFUSED && !each.isPlaceholder();
        each.fail(failure);
      }
    } finally {
      for (List<Publication> behind = release(repeated);
          !behind.isEmpty();
          behind = release(true)) {
        behind.forEach(each -> each.fail(queue.behind(each.message())));
      }
    }
  }

  /** Returns the waiting sends if they have to fail, and resumes the writes if there are none. */
  private synchronized List<Publication> release(boolean failWaiting) {
    List<Publication> behind = failWaiting ? removeWaiting() : List.of();
    if (behind.isEmpty()) {
      reporting--;
      wake();
    }
    return behind;
  }

  synchronized List<Publication> removeWaiting() {
    List<Publication> all = new ArrayList<>(waiting);
    waiting.clear();
    return all;
  }

  /** Ends this lane if it holds nothing, and returns whether it did. */
  synchronized boolean retire() {
    retired = channel == null && waiting.isEmpty() && reporting == 0 && !lookingUp;
    if (retired && scheduled) {
      queue.unschedule(this);
    }
    return retired;
  }
}
