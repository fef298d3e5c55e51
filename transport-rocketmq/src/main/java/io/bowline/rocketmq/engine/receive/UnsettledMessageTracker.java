// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.engine.BoundedMap;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a member holds from their receipt to their acknowledgement. Decides which of
 * them may be acknowledged. Pure, for one thread.
 *
 * <p>In an ordered group, a queue delivers one batch at a time, and nothing more until all of it is
 * acknowledged. If the lease expires first, it redelivers <em>everything</em> from the first
 * unacknowledged message on, including acknowledged ones after it. And a broker that crashed and
 * forgot the batch treats an acknowledgement as one of <em>all</em> earlier messages. So a batch is
 * acknowledged from its start without gaps: that costs nothing, and skips no message.
 */
final class UnsettledMessageTracker {
  /** How many accepted messages are remembered, to recognise them when they are redelivered. */
  static final int MAX_REMEMBERED_MESSAGES = 10_000;

  /**
   * How long after a confirmed acknowledgement a delivery may arrive that the broker sent before
   * it.
   */
  private static final long LATE_DELIVERY_AFTER_ACK_NANOS = 2_000_000_000;

  /** The state of a message. */
  enum MessageState {
    /** The message waits to be handed out. */
    WAITING,
    /** The message was handed out to the consumer. */
    DELIVERED,
    /**
     * The message was accepted, and is acknowledged as soon as all earlier ones of its batch are.
     */
    ACCEPTED,
    /** The message was handed out to the consumer, but its lease has expired. */
    LEASE_EXPIRED,
    /** The message is no longer held: it was acknowledged, or the broker will redeliver it. */
    GONE
  }

  /**
   * A received message that this member has not yet acknowledged. Its receipt handle changes when
   * it is redelivered.
   */
  static final class LeasedMessage {
    final MessagePosition position;
    MessageView view;

    /**
     * Whether the message was delivered to an ordered group, where its receipt handle stays valid
     * after its lease is renewed.
     */
    final boolean inOrderedGroup;

    MessageState state = MessageState.WAITING;
    int attempt;
    boolean acknowledging;

    /** Whether the subscription still counts this message as unsettled. */
    boolean countedAsUnsettled = true;

    /** The message's latest delivery, or its first one if it was not handed out yet. */
    RocketDelivery delivery;

    private QueueBatch batch;

    private LeasedMessage(
        MessagePosition.ReceiptHandleInfo popped,
        MessageView view,
        RocketDelivery delivery,
        QueueBatch batch) {
      this.delivery = delivery;
      position = popped.position();
      inOrderedGroup = popped.ordered();
      this.view = view;
      this.batch = batch;
    }
  }

  private static final class QueueBatch {
    private final String queue;
    private final String popTime;
    private final TreeMap<Long, LeasedMessage> unsettledByOffset = new TreeMap<>();

    /** The offset from which the messages of this batch may never be acknowledged. */
    private long firstLostOffset = Long.MAX_VALUE;

    private QueueBatch(String queue, String popTime) {
      this.queue = queue;
      this.popTime = popTime;
    }
  }

  /**
   * Whether a received message is new to this member, or a redelivery of one that it holds or has
   * accepted.
   */
  enum ReceiveOutcome {
    /** The message was not held before. */
    NEW,
    /**
     * The message is already held: it continues with the new handle, and is not delivered twice.
     */
    KNOWN,
    /** This member has accepted the message before: it is acknowledged again, and not delivered. */
    DONE
  }

  private final Map<MessagePosition, LeasedMessage> unsettledByPosition = new HashMap<>();
  private final Map<String, QueueBatch> batchesByQueue = new HashMap<>();
  private final List<QueueBatch> supersededBatches = new ArrayList<>();
  private final UndeliveredMessageBuffer undelivered = new UndeliveredMessageBuffer();
  private final Map<MessagePosition, Boolean> recentlyAccepted =
      new BoundedMap<>(MAX_REMEMBERED_MESSAGES);

  /** When the broker confirmed an acknowledgement, by {@link System#nanoTime}. */
  private final Map<MessagePosition, Long> ackConfirmedAtNanos =
      new BoundedMap<>(MAX_REMEMBERED_MESSAGES);

  private final Map<MessagePosition, Integer> earlierAttempts =
      new BoundedMap<>(MAX_REMEMBERED_MESSAGES);

  /** The broker confirmed this acknowledgement. */
  void onAckConfirmed(LeasedMessage message, long now) {
    ackConfirmedAtNanos.put(message.position, now);
  }

  /** Whether the broker redelivers a message although it confirmed the acknowledgement. */
  boolean wasAckConfirmed(MessagePosition position) {
    return recentlyAccepted.get(position) != null && ackConfirmedAtNanos.get(position) != null;
  }

  /**
   * Forgets that a message was accepted, if it can only be redelivered because the group's position
   * was reset: the broker confirmed its acknowledgement before, and has answered all the time
   * since. A broker that crashed may have forgotten it.
   *
   * @param receivedAtNanos when it was redelivered
   * @param lastBrokerFailureNanos when the broker last did not answer
   * @return whether it was forgotten, so that it is a new message when it {@linkplain #addReceived
   *     arrives}
   */
  boolean forgetAckIfPositionReset(
      MessagePosition position, long receivedAtNanos, long lastBrokerFailureNanos) {
    Long at = ackConfirmedAtNanos.get(position);
    if (at == null
        || receivedAtNanos - at < LATE_DELIVERY_AFTER_ACK_NANOS
        || lastBrokerFailureNanos - at >= 0) {
      return false;
    }
    recentlyAccepted.remove(position);
    earlierAttempts.remove(position);
    ackConfirmedAtNanos.remove(position);
    return true;
  }

  /** Adds a received message; {@link #findAt} returns its state. */
  ReceiveOutcome addReceived(
      MessagePosition.ReceiptHandleInfo popped,
      MessageView view,
      RocketDelivery delivery,
      long now) {
    MessagePosition place = popped.position();
    QueueBatch batch = getOrReplaceBatch(popped);
    LeasedMessage known = unsettledByPosition.get(place);
    if (known != null) {
      known.view = view;
      known.batch = batch;
      known.acknowledging = false;
      known.attempt = Math.max(known.attempt, view.getDeliveryAttempt());
      known.state =
          known.state == MessageState.LEASE_EXPIRED ? MessageState.DELIVERED : known.state;
      batch.unsettledByOffset.put(place.offset(), known);
      return ReceiveOutcome.KNOWN;
    }
    LeasedMessage one = new LeasedMessage(popped, view, delivery, batch);
    unsettledByPosition.put(place, one);
    batch.unsettledByOffset.put(place.offset(), one);
    if (recentlyAccepted.get(place) != null) {
      one.state = MessageState.ACCEPTED;
      return ReceiveOutcome.DONE;
    }
    Integer before = earlierAttempts.get(place);
    one.attempt = Math.max(view.getDeliveryAttempt(), before == null ? 1 : before + 1);
    undelivered.add(one, now);
    return ReceiveOutcome.NEW;
  }

  /**
   * Returns the batch in which a received message was delivered. A newer batch of the same queue
   * replaces the previous one, whose receipt handles are no longer valid.
   */
  private QueueBatch getOrReplaceBatch(MessagePosition.ReceiptHandleInfo popped) {
    String queue =
        popped.ordered()
            ? popped.position().queue()
            : popped.position().queue() + "@" + popped.position().offset();
    QueueBatch current = batchesByQueue.get(queue);
    if (current == null || !current.popTime.equals(popped.popTime())) {
      if (current != null) {
        supersededBatches.add(current);
      }
      current = new QueueBatch(queue, popped.popTime());
      batchesByQueue.put(queue, current);
    }
    return current;
  }

  /**
   * Drops messages that were missing when their queue was delivered again, because their handles
   * are no longer valid, which the broker does not report. Called after all messages of an answer
   * were added.
   *
   * @return the dropped messages
   */
  List<LeasedMessage> dropSuperseded() {
    List<LeasedMessage> ended = new ArrayList<>();
    for (QueueBatch batch : supersededBatches) {
      for (LeasedMessage each : List.copyOf(batch.unsettledByOffset.values())) {
        if (each.batch == batch && each.state != MessageState.GONE) {
          ended.addAll(onLeaseLost(each));
        }
      }
    }
    supersededBatches.clear();
    return ended;
  }

  /** The held message at this position, or null. */
  @Nullable LeasedMessage findAt(MessagePosition position) {
    return unsettledByPosition.get(position);
  }

  /**
   * Finds the tracked message for a delivery that was handed out to the consumer; null if it was
   * settled, or is unknown.
   */
  @Nullable LeasedMessage findHandedOut(RocketDelivery delivery) {
    LeasedMessage one = unsettledByPosition.get(delivery.messagePosition());
    if (one == null || !delivery.equals(one.delivery)) {
      return null;
    }
    return one.state == MessageState.DELIVERED || one.state == MessageState.LEASE_EXPIRED
        ? one
        : null;
  }

  /** Returns the next messages of the lanes with room, and marks them as handed out. */
  List<LeasedMessage> handOut(int max, IntUnaryOperator capacityOfLane, long now) {
    List<LeasedMessage> next = undelivered.takeNext(max, capacityOfLane, now);
    for (LeasedMessage one : next) {
      one.state = MessageState.DELIVERED;
      one.delivery = one.delivery.withAttempt(one.attempt);
    }
    return next;
  }

  /** The messages that wait for a poll. */
  UndeliveredMessageBuffer undelivered() {
    return undelivered;
  }

  /** An ordered queue that delivers nothing more until a message of this lane is settled. */
  Optional<String> queueBlockedBy(int lane) {
    return unsettledByPosition.values().stream()
        .filter(each -> each.inOrderedGroup && each.state != MessageState.ACCEPTED)
        .filter(each -> each.delivery.lane() == lane)
        .map(each -> each.position.queue())
        .findAny();
  }

  /** Marks a message as accepted, and remembers that in case it is redelivered. */
  void accept(LeasedMessage message) {
    message.state = MessageState.ACCEPTED;
    recentlyAccepted.put(message.position, true);
  }

  /**
   * The messages that may be acknowledged now that this one was accepted: those of its batch before
   * the first one that is not accepted or whose lease was lost.
   */
  List<LeasedMessage> readyToAcknowledge(LeasedMessage message) {
    List<LeasedMessage> may = new ArrayList<>();
    for (LeasedMessage each : message.batch.unsettledByOffset.values()) {
      if (each.state != MessageState.ACCEPTED
          || each.position.offset() >= message.batch.firstLostOffset) {
        break;
      }
      if (!each.acknowledging) {
        may.add(each);
      }
    }
    return may;
  }

  /** Whether the acknowledgements of a message's whole batch have begun. */
  boolean isWholeBatchAcknowledging(LeasedMessage message) {
    Map.Entry<Long, LeasedMessage> last = message.batch.unsettledByOffset.lastEntry();
    return last == null || last.getValue().acknowledging;
  }

  /** Stops holding a message that was acknowledged, or that the broker will redeliver. */
  void remove(LeasedMessage message) {
    if (message.state == MessageState.WAITING) {
      undelivered.remove(message);
    }
    message.state = MessageState.GONE;
    unsettledByPosition.remove(message.position, message);
    message.batch.unsettledByOffset.remove(message.position.offset(), message);
    if (message.batch.unsettledByOffset.isEmpty()) {
      batchesByQueue.remove(message.batch.queue, message.batch);
    }
  }

  /**
   * A message's lease has expired: the broker will redeliver it, and all later messages of its
   * batch. Accepted ones among these are dropped, because they would keep the queue blocked, and so
   * are waiting ones, which would overtake it.
   *
   * @return the dropped messages
   */
  List<LeasedMessage> onLeaseLost(LeasedMessage message) {
    message.batch.firstLostOffset =
        Math.min(message.batch.firstLostOffset, message.position.offset());
    List<LeasedMessage> ended = new ArrayList<>();
    for (LeasedMessage each :
        message.batch.unsettledByOffset.tailMap(message.position.offset()).values()) {
      if (each.state == MessageState.ACCEPTED) {
        ended.add(each);
      } else if (each.state == MessageState.WAITING
          && each != message
          && each.batch == message.batch) {
        earlierAttempts.put(each.position, each.attempt);
        ended.add(each);
      }
    }
    earlierAttempts.put(message.position, message.attempt);
    if (message.state == MessageState.DELIVERED) {
      message.state = MessageState.LEASE_EXPIRED;
    } else if (message.state == MessageState.WAITING) {
      ended.add(message);
    }
    ended.forEach(this::remove);
    return ended;
  }

  /**
   * Whether the lease of this message, or of an earlier one in its batch, was lost, so that this
   * message must not be acknowledged.
   */
  boolean isAtOrAfterLostLease(LeasedMessage message) {
    return message.position.offset() >= message.batch.firstLostOffset;
  }

  /**
   * The batches that lock an ordered queue although no work on them is left here: each message was
   * never handed out, or is of an abandoned lane. A batch stays until its acknowledgements are
   * answered, since the broker ignores those of a batch that it has delivered again.
   */
  List<List<LeasedMessage>> findIdleBatches(Set<Integer> abandonedLanes) {
    Predicate<LeasedMessage> isIdle =
        each ->
            each.inOrderedGroup
                && each.state != MessageState.LEASE_EXPIRED
                && (each.state == MessageState.WAITING
                    || abandonedLanes.contains(each.delivery.lane()));
    return batchesByQueue.values().stream()
        .map(batch -> List.copyOf(batch.unsettledByOffset.values()))
        .filter(batch -> !batch.isEmpty() && batch.getFirst().state != MessageState.ACCEPTED)
        .filter(batch -> batch.stream().allMatch(isIdle))
        .toList();
  }

  List<LeasedMessage> all() {
    return List.copyOf(unsettledByPosition.values());
  }
}
