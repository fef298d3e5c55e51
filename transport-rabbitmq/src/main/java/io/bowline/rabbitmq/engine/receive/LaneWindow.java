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
  private static final int MOST_CONSUMERS = 24;

  private final boolean sorts;
  private final Deque<Consumer> consumers = new ArrayDeque<>();
  private final Deque<RabbitDelivery> ready = new ArrayDeque<>();
  private final List<RabbitDelivery> collected = new ArrayList<>();

  /** The number of unsettled messages for each count of earlier deliveries. */
  private final Map<Integer, Integer> unsettledByReturns = new HashMap<>();

  private long lastTag;
  private int unsettled;
  private int spilled;
  private boolean dropped;

  /** A consumer of the queue, which receives the delivery tags above {@code afterTag}. */
  private static final class Consumer {
    final String name;
    final int prefetch;
    final long afterTag;
    int unsettled;

    /** The number of messages that were accepted and not yet acknowledged. */
    int accepted;

    Consumer(String name, int prefetch, long afterTag) {
      this.name = name;
      this.prefetch = prefetch;
      this.afterTag = afterTag;
    }
  }

  /**
   * @param sorts whether redeliveries are sorted by their count
   */
  LaneWindow(boolean sorts) {
    this.sorts = sorts;
  }

  /** A consumer has started: the first one, or the next one while this window was full. */
  void consumedBy(String name, int prefetch) {
    consumers.addLast(new Consumer(name, prefetch, lastTag));
  }

  String consumer() {
    return consumers.getLast().name;
  }

  int prefetch() {
    return consumers.getLast().prefetch;
  }

  /** Whether the consumer has no credit left, which proves that no delivery is on its way. */
  boolean isFull() {
    Consumer present = consumers.getLast();
    return present.unsettled + present.accepted >= present.prefetch;
  }

  /** Whether all messages were taken, and no more arrive until one of them is accepted. */
  boolean isExhausted() {
    Consumer present = consumers.getLast();
    return present.unsettled >= present.prefetch && waiting() == 0;
  }

  /** Whether accepted messages hold a quarter of the prefetch that the handlers leave. */
  boolean needsCredit() {
    Consumer present = consumers.getLast();
    int taken = Math.max(0, present.unsettled - waiting());
    return present.accepted > 0 && 4 * present.accepted >= present.prefetch - taken;
  }

  boolean sorts() {
    return sorts;
  }

  /**
   * A dry run leaves some consumers unused, since the next member may need more to collect as much.
   */
  boolean takesAnotherLookingConsumer() {
    return consumers.size() < MOST_CONSUMERS - 3;
  }

  boolean takesAnotherConsumer() {
    return consumers.size() < MOST_CONSUMERS;
  }

  /**
   * Whether a consumer can be spent on a smaller prefetch. Each one that received a message of a
   * failing key stays, and the others are needed to grow past that key.
   */
  boolean hasSpareConsumers() {
    return consumers.size() < MOST_CONSUMERS / 2;
  }

  void arrived(RabbitDelivery delivery) {
    lastTag = delivery.tag();
    consumers.getLast().unsettled++;
    unsettled++;
    spilled += delivery.isSpilled() ? 1 : 0;
    dropped |= delivery.isDropped();
    if (delivery.returns() > 0) {
      unsettledByReturns.merge(delivery.returns(), 1, Integer::sum);
    }
    if (sorts && delivery.returns() > 0) {
      collected.add(delivery);
    } else {
      endCollecting(); // a queue delivers all returned messages first
      ready.addLast(delivery);
    }
  }

  /** How many redeliveries wait for the rest of them. */
  int collected() {
    return collected.size();
  }

  void endCollecting() {
    if (!collected.isEmpty()) {
      collected.sort(Comparator.comparingInt(RabbitDelivery::returns).reversed());
      ready.addAll(collected);
      collected.clear();
    }
  }

  /** Removes the next message; null if none is ready. */
  @Nullable RabbitDelivery take() {
    RabbitDelivery next = isNextDropped() ? null : ready.pollFirst();
    spilled -= next != null && next.isSpilled() ? 1 : 0;
    return next;
  }

  /** Whether the content of a message was dropped. Neither it nor a later one can be taken. */
  boolean hasDropped() {
    return dropped;
  }

  boolean isNextDropped() {
    return dropped && !ready.isEmpty() && ready.getFirst().isDropped();
  }

  /** Whether some of the messages that have not been taken are in files. */
  boolean hasSpilled() {
    return spilled > 0;
  }

  /** Frees the memory of the messages that have not been taken. They still count as unsettled. */
  void discard() {
    ready.clear();
    collected.clear();
  }

  /** How many messages have not been taken. */
  int waiting() {
    return ready.size() + collected.size();
  }

  void accepted(RabbitDelivery delivery) {
    Consumer receiver = receiver(delivery.tag());
    receiver.unsettled--;
    receiver.accepted++;
    unsettled--;
    if (delivery.returns() > 0) {
      unsettledByReturns.computeIfPresent(delivery.returns(), (returns, n) -> n > 1 ? n - 1 : null);
    }
  }

  private Consumer receiver(long tag) {
    Consumer receiver = consumers.getLast();
    if (tag <= receiver.afterTag) {
      for (Consumer earlier : consumers) {
        receiver = earlier.afterTag < tag ? earlier : receiver;
      }
    }
    return receiver;
  }

  /** All accepted messages were acknowledged; returns whether that gave the consumer credit. */
  boolean acknowledged() {
    Consumer present = consumers.getLast();
    boolean credited = present.accepted > 0;
    present.accepted = 0;
    if (consumers.size() > 1) {
      consumers.removeIf(earlier -> earlier != present && earlier.unsettled == 0);
    }
    return credited;
  }

  int unsettled() {
    return unsettled;
  }

  boolean holdsRedeliveries() {
    return !unsettledByReturns.isEmpty();
  }

  int unsettledOfEarlierConsumers() {
    return unsettled - consumers.getLast().unsettled;
  }

  /** The number of unsettled messages for each count of earlier deliveries, including 0. */
  Map<Integer, Integer> unsettledByReturns() {
    Map<Integer, Integer> all = new HashMap<>(unsettledByReturns);
    int fresh = unsettled - all.values().stream().mapToInt(Integer::intValue).sum();
    if (fresh > 0) {
      all.put(0, fresh);
    }
    return all;
  }
}
