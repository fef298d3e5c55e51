// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.send.RabbitSend.ReturnReason;
import io.bowline.transport.Outgoing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The unanswered messages of one channel, by the broker's number, which starts at 1 on each
 * channel, and their limit. Guarded by the lane that uses the channel.
 *
 * <p>RabbitMQ stops reading the whole connection when one channel has used up its credit, which is
 * at least 200 messages, and grants none while a quorum queue owes the channel 32 confirms. So the
 * window is renewed only below that number, and a queue that stops answering stops only its
 * channel. A message that timed out counts until the broker answers it.
 */
final class PendingConfirms {
  /**
   * A channel's allowance of unconfirmed messages is refilled only while fewer than this many are
   * unanswered. The value is RabbitMQ's {@code quorum_commands_soft_limit}.
   */
  private static final int WINDOW_RENEWAL_THRESHOLD = 32;

  private final int windowSize;
  private final Deque<RabbitSend> unanswered = new ArrayDeque<>();

  /** The unanswered messages that have not timed out. */
  private int notTimedOutCount;

  /** How many more messages the window allows. */
  private int remainingWindow;

  /** The publisher-confirm sequence number of the last message on this channel. */
  private long lastConfirmNumber;

  /** The destination of a message, to match returned messages, which have no number. */
  record MessageDestination(String exchange, String routingKey, @Nullable String messageId) {
    boolean matches(RabbitSend publication) {
      Outgoing message = publication.message();
      return exchange.equals(publication.route().exchange(message))
          && routingKey.equals(publication.route().key())
          && (messageId == null || messageId.equals(message.messageId()));
    }
  }

  PendingConfirms(int windowSize) {
    this.windowSize = windowSize;
  }

  /** Whether the broker has answered everything, including what timed out. */
  boolean isEmpty() {
    return unanswered.isEmpty();
  }

  /** Whether a send in flight has no result yet. */
  boolean hasAwaitedSends() {
    return notTimedOutCount > 0;
  }

  /** Whether no further message can be added before the broker answers. */
  boolean isFull() {
    return remainingWindow <= 0
        && unanswered.size() >= Math.min(windowSize, WINDOW_RENEWAL_THRESHOLD);
  }

  /**
   * Assigns the next number to a message that is about to be published; false if there is no room.
   *
   * @param mustDrainChannel whether the channel is to become empty before its window is renewed
   */
  boolean tryAdd(RabbitSend publication, long writeSequence, boolean mustDrainChannel) {
    if (unanswered.size() < (mustDrainChannel ? 1 : WINDOW_RENEWAL_THRESHOLD)) {
      remainingWindow = windowSize - unanswered.size();
    }
    if (remainingWindow <= 0) {
      return false;
    }
    remainingWindow--;
    notTimedOutCount++;
    publication.markInFlight(++lastConfirmNumber, writeSequence);
    unanswered.addLast(publication);
    return true;
  }

  /**
   * Withdraws the last number, for a message that was provably not published; false if the message
   * has timed out meanwhile.
   */
  boolean withdrawLast() {
    lastConfirmNumber--;
    remainingWindow++;
    return decrementUnlessTimedOut(unanswered.removeLast());
  }

  /** Whether nothing was published after this message. */
  boolean isLast(RabbitSend publication) {
    return publication.confirmNumber() == lastConfirmNumber;
  }

  /**
   * Returns the position of this channel's newest unanswered message among the writes of all
   * channels. There must be such a message.
   */
  long lastWriteSequence() {
    return unanswered.getLast().writeSequence();
  }

  /** The oldest send in flight that has no result yet, or null. */
  @Nullable RabbitSend oldestAwaited() {
    if (notTimedOutCount > 0) {
      for (RabbitSend each : unanswered) {
        if (!each.isTimedOutPlaceholder()) {
          return each;
        }
      }
    }
    return null;
  }

  /**
   * Records that the broker returned a message. Returns come before the confirm and in the order of
   * publishing, so the first match is the right one, even if an id was sent twice.
   */
  void markReturned(MessageDestination address, ReturnReason why) {
    for (RabbitSend each : unanswered) {
      if (each.returnReason() == null && address.matches(each)) {
        each.markReturned(why);
        return;
      }
    }
  }

  /** Removes and returns answered messages and placeholders: one number, or all up to it. */
  List<RabbitSend> removeAnswered(long confirmNumber, boolean multiple) {
    List<RabbitSend> answered = new ArrayList<>();
    Iterator<RabbitSend> all = unanswered.iterator();
    while (all.hasNext()) {
      RabbitSend each = all.next();
      if (each.confirmNumber() > confirmNumber) {
        break;
      }
      if (multiple || each.confirmNumber() == confirmNumber) {
        all.remove();
        decrementUnlessTimedOut(each);
        answered.add(each);
      }
    }
    return answered;
  }

  /** Replaces overdue messages by placeholders, and returns them, the oldest first. */
  List<RabbitSend> removeOverdue(Predicate<RabbitSend> isLate) {
    List<RabbitSend> late = new ArrayList<>();
    for (int left = unanswered.size(); left > 0; left--) {
      RabbitSend each = unanswered.removeFirst();
      boolean overdue = !each.isTimedOutPlaceholder() && isLate.test(each);
      if (overdue) {
        late.add(each);
      }
      unanswered.addLast(overdue ? each.toTimedOutPlaceholder() : each);
    }
    notTimedOutCount -= late.size();
    return late;
  }

  /** Removes everything, and returns the sends without a result in the order of publishing. */
  List<RabbitSend> removeAll() {
    List<RabbitSend> rest = removeAnswered(lastConfirmNumber, true);
    rest.removeIf(RabbitSend::isTimedOutPlaceholder);
    return rest;
  }

  private boolean decrementUnlessTimedOut(RabbitSend publication) {
    boolean wasAwaited = !publication.isTimedOutPlaceholder();
    if (wasAwaited) {
      notTimedOutCount--;
    }
    return wasAwaited;
  }
}
