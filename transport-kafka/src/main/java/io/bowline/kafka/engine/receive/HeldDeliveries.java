// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.message.KafkaDelivery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * Released deliveries until their delay is over. Times are those of {@code System.nanoTime}, passed
 * by the caller. Confined to the polling thread.
 */
final class HeldDeliveries {
  /** Times are compared by their difference, since nanoTime may wrap around. */
  private final PriorityQueue<Held> waiting =
      new PriorityQueue<>((a, b) -> Long.compare(a.due - b.due, 0));

  /** By lane, in the broker's order. A lane that had its turn is put last. */
  private final Map<Integer, PriorityQueue<KafkaDelivery>> due = new LinkedHashMap<>();

  /** How many are held of each lane, and of all. */
  private final Map<Integer, Integer> counts = new HashMap<>();

  private int size;

  private record Held(KafkaDelivery delivery, long due) {}

  /** Holds a delivery until this time. */
  void hold(KafkaDelivery delivery, long dueNanos) {
    waiting.add(new Held(delivery, dueNanos));
    counts.merge(delivery.lane(), 1, Integer::sum);
    size++;
  }

  /** How many are held. */
  int size() {
    return size;
  }

  /** How many are held of a lane. */
  int size(int lane) {
    return counts.getOrDefault(lane, 0);
  }

  /** Whether one is due in a lane that has room. */
  boolean anyDue(long nowNanos, IntUnaryOperator room) {
    sortOut(nowNanos);
    return !due.isEmpty() && due.keySet().stream().anyMatch(lane -> room.applyAsInt(lane) > 0);
  }

  private void sortOut(long nowNanos) {
    for (Held first = waiting.peek();
        first != null && first.due - nowNanos <= 0;
        first = waiting.peek()) {
      due.computeIfAbsent(
              first.delivery.lane(),
              lane -> new PriorityQueue<>(Comparator.comparingLong(KafkaDelivery::offset)))
          .add(first.delivery);
      waiting.remove();
    }
  }

  /**
   * Removes and returns due deliveries, those of a lane in the broker's order: at most {@code max},
   * and of each lane at most its room.
   */
  List<KafkaDelivery> take(long nowNanos, int max, IntUnaryOperator room) {
    sortOut(nowNanos);
    List<KafkaDelivery> taken = new ArrayList<>();
    for (int lane : List.copyOf(due.keySet())) {
      if (taken.size() == max) {
        break;
      }
      PriorityQueue<KafkaDelivery> ofLane = Objects.requireNonNull(due.remove(lane));
      int count = Math.min(ofLane.size(), Math.min(max - taken.size(), room.applyAsInt(lane)));
      for (int i = 0; i < count; i++) {
        taken.add(ofLane.remove());
      }
      counts.merge(lane, -count, Integer::sum);
      if (!ofLane.isEmpty()) {
        due.put(lane, ofLane);
      }
    }
    size -= taken.size();
    return taken;
  }

  /** The time until the next one is due, in nanoseconds; empty if none is held. */
  OptionalLong untilNext(long nowNanos) {
    Held first = waiting.peek();
    return first == null
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(0, first.due - nowNanos));
  }

  void drop(Set<Integer> lanes) {
    waiting.removeIf(held -> lanes.contains(held.delivery.lane()));
    due.keySet().removeAll(lanes);
    lanes.forEach(lane -> size -= size(lane));
    counts.keySet().removeAll(lanes);
  }
}
