// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.rocketmq.engine.receive.UnsettledMessages.Held;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;

/**
 * Received messages that wait until their lane has room. They stay leased, because returning one to
 * the broker counts as a delivery attempt. Pure, for one thread.
 */
final class UndeliveredMessages {
  /** A lane without room is stalled if it has handed out nothing for this long. */
  static final Duration STALLED_AFTER = Duration.ofSeconds(1);

  private static final class Lane {
    private final int number;
    private final Deque<Held> messages = new ArrayDeque<>();
    private long lastProgressNanos;

    /** How many more messages the lane may hand out in the current call of {@link #takeNext}. */
    private int room;

    private Lane(int number) {
      this.number = number;
    }

    private int size() {
      return messages.size();
    }
  }

  private final Map<Integer, Lane> lanes = new HashMap<>();

  /** The lanes with messages, in the order in which they are served. */
  private final Deque<Lane> laneQueue = new ArrayDeque<>();

  private int size;
  private long bytes;

  /** Adds a message behind the others of its lane. */
  void add(Held one, long now) {
    countAndGetLane(one, now).messages.add(one);
  }

  private Lane countAndGetLane(Held one, long now) {
    Lane lane = lanes.computeIfAbsent(one.delivery.lane(), Lane::new);
    if (lane.size() == 0) {
      lane.lastProgressNanos = now;
      laneQueue.add(lane);
    }
    size++;
    bytes += one.delivery.size();
    return lane;
  }

  /** Removes a message, if it is here. */
  void remove(Held one) {
    Lane lane = lanes.get(one.delivery.lane());
    if (lane != null && lane.messages.remove(one)) {
      subtractFromTotals(one);
      if (lane.size() == 0) {
        laneQueue.remove(lane);
      }
    }
  }

  private void subtractFromTotals(Held one) {
    size--;
    bytes -= one.delivery.size();
  }

  /** Removes and returns messages: one of each lane with room in turn, those of a lane in order. */
  List<Held> takeNext(int max, IntUnaryOperator room, long now) {
    if (max == 0 || laneQueue.isEmpty()) {
      return List.of();
    }
    laneQueue.forEach(lane -> lane.room = room.applyAsInt(lane.number));
    List<Held> next = new ArrayList<>();
    List<Lane> full = new ArrayList<>();
    while (next.size() < max && !laneQueue.isEmpty()) {
      Lane lane = laneQueue.remove();
      if (lane.room-- <= 0) {
        full.add(lane);
        continue;
      }
      Held one = lane.messages.remove();
      subtractFromTotals(one);
      next.add(one);
      lane.lastProgressNanos = now;
      if (lane.size() > 0) {
        laneQueue.add(lane);
      }
    }
    laneQueue.addAll(full);
    return next;
  }

  int size() {
    return size;
  }

  long bytes() {
    return bytes;
  }

  /** How many messages wait in stalled lanes. */
  int countInStalledLanes(IntUnaryOperator room, long now) {
    int stalled = 0;
    for (Lane lane : laneQueue) {
      if (now - lane.lastProgressNanos >= STALLED_AFTER.toNanos()
          && room.applyAsInt(lane.number) == 0) {
        stalled += lane.size();
      }
    }
    return stalled;
  }
}
