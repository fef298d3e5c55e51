// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.send.Publication.Returned;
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
  /** RabbitMQ's {@code quorum_commands_soft_limit}. */
  private static final int RENEWED_BELOW = 32;

  private final int window;
  private final Deque<Publication> unanswered = new ArrayDeque<>();

  /** The unanswered messages that have not timed out. */
  private int awaited;

  /** How many more messages the window allows. */
  private int room;

  /** The number of the last message. */
  private long last;

  /** The destination of a message, to match returned messages, which have no number. */
  record Address(String exchange, String routingKey, @Nullable String messageId) {
    boolean isOf(Publication publication) {
      Outgoing message = publication.message();
      return exchange.equals(publication.route().exchange(message))
          && routingKey.equals(publication.route().key())
          && (messageId == null || messageId.equals(message.messageId()));
    }
  }

  PendingConfirms(int window) {
    this.window = window;
  }

  /** Whether the broker has answered everything, including what timed out. */
  boolean isEmpty() {
    return unanswered.isEmpty();
  }

  /** Whether a send in flight has no result yet. */
  boolean isAwaited() {
    return awaited > 0;
  }

  /** Whether no further message can be added before the broker answers. */
  boolean isFull() {
    return room <= 0 && unanswered.size() >= Math.min(window, RENEWED_BELOW);
  }

  /**
   * Assigns the next number to a message that is about to be published; false if there is no room.
   *
   * @param draining whether the channel is to become empty before its window is renewed
   */
  boolean add(Publication publication, long sequence, boolean draining) {
    if (unanswered.size() < (draining ? 1 : RENEWED_BELOW)) {
      room = window - unanswered.size();
    }
    if (room <= 0) {
      return false;
    }
    room--;
    awaited++;
    publication.begin(++last, sequence);
    unanswered.addLast(publication);
    return true;
  }

  /**
   * Withdraws the last number, for a message that was provably not published; false if the message
   * has timed out meanwhile.
   */
  boolean withdraw() {
    last--;
    room++;
    return removed(unanswered.removeLast());
  }

  /** Whether nothing was published after this message. */
  boolean isLast(Publication publication) {
    return publication.number() == last;
  }

  /** The sequence of the last unanswered message, if there is one. */
  long lastSequence() {
    return unanswered.getLast().sequence();
  }

  /** The oldest send in flight that has no result yet, or null. */
  @Nullable Publication oldest() {
    if (awaited > 0) {
      for (Publication each : unanswered) {
        if (!each.isPlaceholder()) {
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
  void returned(Address address, Returned why) {
    for (Publication each : unanswered) {
      if (each.returned() == null && address.isOf(each)) {
        each.giveBack(why);
        return;
      }
    }
  }

  /** Removes and returns answered messages and placeholders: one number, or all up to it. */
  List<Publication> answered(long number, boolean multiple) {
    List<Publication> answered = new ArrayList<>();
    Iterator<Publication> all = unanswered.iterator();
    while (all.hasNext()) {
      Publication each = all.next();
      if (each.number() > number) {
        break;
      }
      if (multiple || each.number() == number) {
        all.remove();
        removed(each);
        answered.add(each);
      }
    }
    return answered;
  }

  /** Replaces overdue messages by placeholders, and returns them, the oldest first. */
  List<Publication> removeLate(Predicate<Publication> isLate) {
    List<Publication> late = new ArrayList<>();
    for (int left = unanswered.size(); left > 0; left--) {
      Publication each = unanswered.removeFirst();
      boolean overdue = !each.isPlaceholder() && isLate.test(each);
      if (overdue) {
        late.add(each);
      }
      unanswered.addLast(overdue ? each.placeholder() : each);
    }
    awaited -= late.size();
    return late;
  }

  /** Removes everything, and returns the sends without a result in the order of publishing. */
  List<Publication> close() {
    List<Publication> rest = answered(last, true);
    rest.removeIf(Publication::isPlaceholder);
    return rest;
  }

  private boolean removed(Publication publication) {
    boolean wasAwaited = !publication.isPlaceholder();
    if (wasAwaited) {
      awaited--;
    }
    return wasAwaited;
  }
}
