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
final class LaneWindow {
  /**
   * A closed channel returns the messages of its consumers in the order of an Erlang map, which is
   * sorted up to 32 entries.
   */
  private static final int MAX_CONSUMERS = 24;

  private final boolean sortsRedeliveries;
  private final Deque<Consumer> consumers = new ArrayDeque<>();
  private final Deque<RabbitDelivery> readyDeliveries = new ArrayDeque<>();
  private final List<RabbitDelivery> collectedRedeliveries = new ArrayList<>();

  /** The number of unsettled messages for each count of earlier deliveries. */
  private final Map<Integer, Integer> unsettledByReturns = new HashMap<>();

  private long lastTag;
  private int unsettledCount;
  private int spilledCount;
  private boolean hasDroppedContent;

  /** A consumer of the queue, which receives the delivery tags above {@code afterTag}. */
  private static final class Consumer {
    final String name;
    final int prefetch;
    final long afterTag;
    int unsettledCount;

    /** The number of messages that were accepted and not yet acknowledged. */
    int pendingAcks;

    Consumer(String name, int prefetch, long afterTag) {
      this.name = name;
      this.prefetch = prefetch;
      this.afterTag = afterTag;
    }
  }

  /**
   * @param sortsRedeliveries whether redeliveries are sorted by their count
   */
  LaneWindow(boolean sortsRedeliveries) {
    this.sortsRedeliveries = sortsRedeliveries;
  }

  /** A consumer has started: the first one, or the next one while this window was full. */
  void addConsumer(String name, int prefetch) {
    consumers.addLast(new Consumer(name, prefetch, lastTag));
  }

  String currentConsumerTag() {
    return consumers.getLast().name;
  }

  int prefetch() {
    return consumers.getLast().prefetch;
  }

  /** Whether the consumer has no credit left, which proves that no delivery is on its way. */
  boolean isFull() {
    Consumer present = consumers.getLast();
    return present.unsettledCount + present.pendingAcks >= present.prefetch;
  }

  /** Whether all messages were taken, and no more arrive until one of them is accepted. */
  boolean isExhausted() {
    Consumer present = consumers.getLast();
    return present.unsettledCount >= present.prefetch && waitingCount() == 0;
  }

  /** Whether accepted messages hold a quarter of the prefetch that the handlers leave. */
  boolean needsCredit() {
    Consumer present = consumers.getLast();
    int taken = Math.max(0, present.unsettledCount - waitingCount());
    return present.pendingAcks > 0 && 4 * present.pendingAcks >= present.prefetch - taken;
  }

  boolean sortsRedeliveries() {
    return sortsRedeliveries;
  }

  /**
   * A dry run leaves some consumers unused, since the next member may need more to collect as much.
   */
  boolean canAddDryRunConsumer() {
    return consumers.size() < MAX_CONSUMERS - 3;
  }

  boolean canAddConsumer() {
    return consumers.size() < MAX_CONSUMERS;
  }

  /**
   * Whether a consumer can be spent on a smaller prefetch. Each one that received a message of a
   * failing key stays, and the others are needed to grow past that key.
   */
  boolean hasSpareConsumers() {
    return consumers.size() < MAX_CONSUMERS / 2;
  }

  void onArrived(RabbitDelivery delivery) {
    lastTag = delivery.deliveryTag();
    consumers.getLast().unsettledCount++;
    unsettledCount++;
    spilledCount += delivery.isSpilled() ? 1 : 0;
    hasDroppedContent |= delivery.isDropped();
    if (delivery.returnCount() > 0) {
      unsettledByReturns.merge(delivery.returnCount(), 1, Integer::sum);
    }
    if (sortsRedeliveries && delivery.returnCount() > 0) {
      collectedRedeliveries.add(delivery);
    } else {
      endCollecting(); // a queue delivers all returned messages first
      readyDeliveries.addLast(delivery);
    }
  }

  /** How many redeliveries wait for the rest of them. */
  int collectedCount() {
    return collectedRedeliveries.size();
  }

  void endCollecting() {
    if (!collectedRedeliveries.isEmpty()) {
      collectedRedeliveries.sort(Comparator.comparingInt(RabbitDelivery::returnCount).reversed());
      readyDeliveries.addAll(collectedRedeliveries);
      collectedRedeliveries.clear();
    }
  }

  /** Removes the next message; null if none is ready. */
  @Nullable RabbitDelivery pollReady() {
    RabbitDelivery next = isNextDropped() ? null : readyDeliveries.pollFirst();
    spilledCount -= next != null && next.isSpilled() ? 1 : 0;
    return next;
  }

  /** Whether the content of a message was dropped. Neither it nor a later one can be taken. */
  boolean hasDroppedContent() {
    return hasDroppedContent;
  }

  boolean isNextDropped() {
    return hasDroppedContent
        && !readyDeliveries.isEmpty()
        && readyDeliveries.getFirst().isDropped();
  }

  /** Whether some of the messages that have not been taken are in files. */
  boolean hasSpilled() {
    return spilledCount > 0;
  }

  /** Frees the memory of the messages that have not been taken. They still count as unsettled. */
  void discardWaiting() {
    readyDeliveries.clear();
    collectedRedeliveries.clear();
  }

  /** How many messages have not been taken. */
  int waitingCount() {
    return readyDeliveries.size() + collectedRedeliveries.size();
  }

  void onAccepted(RabbitDelivery delivery) {
    Consumer receiver = consumerOfTag(delivery.deliveryTag());
    receiver.unsettledCount--;
    receiver.pendingAcks++;
    unsettledCount--;
    if (delivery.returnCount() > 0) {
      unsettledByReturns.computeIfPresent(
          delivery.returnCount(), (returns, n) -> n > 1 ? n - 1 : null);
    }
  }

  private Consumer consumerOfTag(long tag) {
    Consumer receiver = consumers.getLast();
    if (tag <= receiver.afterTag) {
      for (Consumer earlier : consumers) {
        receiver = earlier.afterTag < tag ? earlier : receiver;
      }
    }
    return receiver;
  }

  /** All accepted messages were acknowledged; returns whether that gave the consumer credit. */
  boolean onAcknowledged() {
    Consumer present = consumers.getLast();
    boolean credited = present.pendingAcks > 0;
    present.pendingAcks = 0;
    if (consumers.size() > 1) {
      consumers.removeIf(earlier -> earlier != present && earlier.unsettledCount == 0);
    }
    return credited;
  }

  int unsettledCount() {
    return unsettledCount;
  }

  boolean holdsRedeliveries() {
    return !unsettledByReturns.isEmpty();
  }

  int unsettledOfEarlierConsumers() {
    return unsettledCount - consumers.getLast().unsettledCount;
  }

  /** The number of unsettled messages for each count of earlier deliveries, including 0. */
  Map<Integer, Integer> unsettledByReturns() {
    Map<Integer, Integer> all = new HashMap<>(unsettledByReturns);
    int fresh = unsettledCount - all.values().stream().mapToInt(Integer::intValue).sum();
    if (fresh > 0) {
      all.put(0, fresh);
    }
    return all;
  }
}
