// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The unacknowledged messages of one queue on one channel, and the consumers that received them.
 * The prefetch of a consumer is fixed, so a lane changes it by replacing its consumer; the messages
 * of the earlier one stay valid. Pure; confined to the polling thread.
 *
 * <p>A quorum queue appends returned messages to those that were returned before. If a consumer
 * with a small prefetch takes some of them and returns them again, they stand behind younger ones,
 * with a higher delivery count. So redeliveries are collected until all have arrived, and are then
 * sorted by that count, which restores their order.
 */
final class LanePrefetchWindow {
  /**
   * The most AMQP consumers of one lane on a channel. A closed channel requeues its consumers'
   * messages in the order of an Erlang map, which is sorted only up to 32 entries.
   */
  private static final int MAX_AMQP_CONSUMERS = 24;

  private final boolean sortsRedeliveries;
  private final Deque<AmqpConsumerState> amqpConsumers = new ArrayDeque<>();
  private final Deque<RabbitDelivery> readyDeliveries = new ArrayDeque<>();
  private final List<RabbitDelivery> collectedRedeliveries = new ArrayList<>();

  /** The number of unsettled messages for each count of earlier deliveries. */
  private final Map<Integer, Integer> redeliveriesByFailureCount = new HashMap<>();

  private long lastDeliveryTag;
  private int unsettledCount;
  private int spilledCount;
  private boolean hasDroppedContent;

  /**
   * A consumer of the queue, which receives the delivery tags above {@code startsAfterDeliveryTag}.
   */
  private static final class AmqpConsumerState {
    final String consumerTag;
    final int prefetch;
    final long startsAfterDeliveryTag;
    int unsettledCount;

    /** The number of messages that were accepted and not yet acknowledged. */
    int pendingAcks;

    AmqpConsumerState(String consumerTag, int prefetch, long startsAfterDeliveryTag) {
      this.consumerTag = consumerTag;
      this.prefetch = prefetch;
      this.startsAfterDeliveryTag = startsAfterDeliveryTag;
    }
  }

  /**
   * @param sortsRedeliveries whether redeliveries are sorted by their count
   */
  LanePrefetchWindow(boolean sortsRedeliveries) {
    this.sortsRedeliveries = sortsRedeliveries;
  }

  /**
   * Registers a new AMQP consumer of the lane: the first one, or the replacement for one whose
   * prefetch was used up.
   */
  void addConsumer(String consumerTag, int prefetch) {
    amqpConsumers.addLast(new AmqpConsumerState(consumerTag, prefetch, lastDeliveryTag));
  }

  String currentConsumerTag() {
    return amqpConsumers.getLast().consumerTag;
  }

  int prefetch() {
    return amqpConsumers.getLast().prefetch;
  }

  /**
   * Whether the current AMQP consumer has used up its prefetch, which proves that no delivery is on
   * its way.
   */
  boolean isPrefetchFull() {
    AmqpConsumerState present = amqpConsumers.getLast();
    return present.unsettledCount + present.pendingAcks >= present.prefetch;
  }

  /**
   * Whether the prefetch is used up and all of its messages were polled, so that no more arrive
   * until one of them is accepted.
   */
  boolean isFullAndAllPolled() {
    AmqpConsumerState present = amqpConsumers.getLast();
    return present.unsettledCount >= present.prefetch && unpolledCount() == 0;
  }

  /**
   * Whether accepted but unacknowledged messages take up a quarter of the prefetch that is not in
   * use by the handlers, so that they should be acknowledged now.
   */
  boolean needsAckFlush() {
    AmqpConsumerState present = amqpConsumers.getLast();
    int taken = Math.max(0, present.unsettledCount - unpolledCount());
    return present.pendingAcks > 0 && 4 * present.pendingAcks >= present.prefetch - taken;
  }

  boolean sortsRedeliveries() {
    return sortsRedeliveries;
  }

  /**
   * Whether a dry run may add another AMQP consumer to fetch more dead letters. It stays three
   * below the limit, since the next reader may need more consumers to fetch the same letters.
   */
  boolean canAddDryRunConsumer() {
    return amqpConsumers.size() < MAX_AMQP_CONSUMERS - 3;
  }

  boolean canAddConsumer() {
    return amqpConsumers.size() < MAX_AMQP_CONSUMERS;
  }

  /**
   * Whether the lane has few enough AMQP consumers to add one just to lower the prefetch. A
   * replaced consumer still counts while it holds a message of a failing key, and further ones are
   * needed to fetch past that key.
   */
  boolean hasSpareConsumerSlots() {
    return amqpConsumers.size() < MAX_AMQP_CONSUMERS / 2;
  }

  void onArrived(RabbitDelivery delivery) {
    lastDeliveryTag = delivery.deliveryTag();
    amqpConsumers.getLast().unsettledCount++;
    unsettledCount++;
    spilledCount += delivery.isSpilledToDisk() ? 1 : 0;
    hasDroppedContent |= delivery.isContentDropped();
    if (delivery.requeueCount() > 0) {
      redeliveriesByFailureCount.merge(delivery.failureCount(), 1, Integer::sum);
    }
    if (sortsRedeliveries && delivery.requeueCount() > 0) {
      collectedRedeliveries.add(delivery);
    } else {
      // A queue delivers all requeued messages first, so none of them follows a new message.
      releaseSortedRedeliveries();
      readyDeliveries.addLast(delivery);
    }
  }

  /** How many redeliveries are held back until all have arrived and can be sorted. */
  int collectedRedeliveryCount() {
    return collectedRedeliveries.size();
  }

  void releaseSortedRedeliveries() {
    if (!collectedRedeliveries.isEmpty()) {
      collectedRedeliveries.sort(Comparator.comparingInt(RabbitDelivery::requeueCount).reversed());
      readyDeliveries.addAll(collectedRedeliveries);
      collectedRedeliveries.clear();
    }
  }

  /** Removes the next message; null if none is ready. */
  @Nullable RabbitDelivery pollReady() {
    RabbitDelivery next = isNextContentDropped() ? null : readyDeliveries.pollFirst();
    spilledCount -= next != null && next.isSpilledToDisk() ? 1 : 0;
    return next;
  }

  /**
   * Whether the content of a prefetched message was dropped for lack of memory. Neither that
   * message nor a later one can be polled.
   */
  boolean hasDroppedContent() {
    return hasDroppedContent;
  }

  boolean isNextContentDropped() {
    return hasDroppedContent
        && !readyDeliveries.isEmpty()
        && readyDeliveries.getFirst().isContentDropped();
  }

  /** Whether some of the prefetched messages that were not polled yet are in temporary files. */
  boolean hasSpilled() {
    return spilledCount > 0;
  }

  /**
   * Frees the memory of the prefetched messages that were not polled. They still count as
   * unsettled.
   */
  void discardUnpolled() {
    readyDeliveries.clear();
    collectedRedeliveries.clear();
  }

  /** How many prefetched messages have not been polled yet. */
  int unpolledCount() {
    return readyDeliveries.size() + collectedRedeliveries.size();
  }

  void onAccepted(RabbitDelivery delivery) {
    AmqpConsumerState receiver = consumerOfDeliveryTag(delivery.deliveryTag());
    receiver.unsettledCount--;
    receiver.pendingAcks++;
    unsettledCount--;
    if (delivery.requeueCount() > 0) {
      redeliveriesByFailureCount.computeIfPresent(
          delivery.failureCount(), (_, n) -> n > 1 ? n - 1 : null);
    }
  }

  private AmqpConsumerState consumerOfDeliveryTag(long tag) {
    AmqpConsumerState receiver = amqpConsumers.getLast();
    if (tag <= receiver.startsAfterDeliveryTag) {
      for (AmqpConsumerState earlier : amqpConsumers) {
        receiver = earlier.startsAfterDeliveryTag < tag ? earlier : receiver;
      }
    }
    return receiver;
  }

  /**
   * Records that all accepted messages were acknowledged, and returns whether that freed prefetch
   * of the current AMQP consumer.
   */
  boolean onAcknowledged() {
    AmqpConsumerState present = amqpConsumers.getLast();
    boolean credited = present.pendingAcks > 0;
    present.pendingAcks = 0;
    if (amqpConsumers.size() > 1) {
      amqpConsumers.removeIf(earlier -> earlier != present && earlier.unsettledCount == 0);
    }
    return credited;
  }

  int unsettledCount() {
    return unsettledCount;
  }

  boolean hasRedeliveries() {
    return !redeliveriesByFailureCount.isEmpty();
  }

  int unsettledOfEarlierConsumers() {
    return unsettledCount - amqpConsumers.getLast().unsettledCount;
  }

  /** The number of unsettled messages for each count of failed deliveries, including 0. */
  Map<Integer, Integer> unsettledByFailureCount() {
    Map<Integer, Integer> all = new HashMap<>(redeliveriesByFailureCount);
    int fresh = unsettledCount - all.values().stream().mapToInt(Integer::intValue).sum();
    if (fresh > 0) {
      all.merge(0, fresh, Integer::sum);
    }
    return all;
  }
}
