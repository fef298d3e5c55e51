// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * Released deliveries until their delay is over, ordered by time and then by tag within each lane.
 * Confined to one thread. The prefetch limits their number, since they count against it.
 */
final class HeldReleases {
  private static final Comparator<Held> ORDER =
      Comparator.comparingLong(Held::due).thenComparingLong(each -> each.delivery.tag());

  /** No queue is empty. */
  private final Map<Integer, PriorityQueue<Held>> lanes = new HashMap<>();

  private record Held(RabbitDelivery delivery, long due) {}

  /** Holds a delivery until this time of a monotonic clock. */
  void hold(RabbitDelivery delivery, long due) {
    lanes
        .computeIfAbsent(delivery.lane(), lane -> new PriorityQueue<>(ORDER))
        .add(new Held(delivery, due));
  }

  /** Removes and returns up to this many due deliveries of a lane. */
  List<RabbitDelivery> take(int lane, int max, long now) {
    PriorityQueue<Held> held = lanes.get(lane);
    if (held == null) {
      return List.of();
    }
    List<RabbitDelivery> due = new ArrayList<>();
    while (!held.isEmpty() && due.size() < max && held.element().due <= now) {
      due.add(held.remove().delivery);
    }
    if (held.isEmpty()) {
      lanes.remove(lane);
    }
    return due;
  }

  /** The time until the next one of a lane with room is due, or this time if that is shorter. */
  long untilNext(IntUnaryOperator room, long now, long atMost) {
    long next = atMost;
    for (Map.Entry<Integer, PriorityQueue<Held>> lane : lanes.entrySet()) {
      if (room.applyAsInt(lane.getKey()) > 0) {
        next = Math.max(0, Math.min(next, lane.getValue().element().due - now));
      }
    }
    return next;
  }

  /** Drops the deliveries of revoked lanes. */
  void forget(Set<Integer> revoked) {
    lanes.keySet().removeAll(revoked);
  }

  void clear() {
    lanes.clear();
  }
}
