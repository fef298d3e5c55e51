// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.receive.UnsettledMessageTracker.LeasedMessage;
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
final class UndeliveredMessageBuffer {
  /** A lane without room is stalled if it has handed out nothing for this long. */
  static final Duration LANE_STALLED_AFTER = Duration.ofSeconds(1);

  private static final class LaneBuffer {
    private final int laneNumber;
    private final Deque<LeasedMessage> messages = new ArrayDeque<>();
    private long lastProgressNanos;

    /** How many more messages the lane may hand out in the current call of {@link #takeNext}. */
    private int remainingCapacity;

    private LaneBuffer(int laneNumber) {
      this.laneNumber = laneNumber;
    }

    private int size() {
      return messages.size();
    }
  }

  private final Map<Integer, LaneBuffer> lanes = new HashMap<>();

  /** The lanes with messages, in the order in which they are served. */
  private final Deque<LaneBuffer> laneQueue = new ArrayDeque<>();

  private int size;
  private long bytes;

  /** Adds a message behind the others of its lane. */
  void add(LeasedMessage message, long now) {
    addToTotalsAndGetLane(message, now).messages.add(message);
  }

  private LaneBuffer addToTotalsAndGetLane(LeasedMessage message, long now) {
    LaneBuffer lane = lanes.computeIfAbsent(message.delivery.lane(), LaneBuffer::new);
    if (lane.size() == 0) {
      lane.lastProgressNanos = now;
      laneQueue.add(lane);
    }
    size++;
    bytes += message.delivery.size();
    return lane;
  }

  /** Removes a message, if it is here. */
  void remove(LeasedMessage message) {
    LaneBuffer lane = lanes.get(message.delivery.lane());
    if (lane != null && lane.messages.remove(message)) {
      subtractFromTotals(message);
      if (lane.size() == 0) {
        laneQueue.remove(lane);
      }
    }
  }

  private void subtractFromTotals(LeasedMessage message) {
    size--;
    bytes -= message.delivery.size();
  }

  /** Removes and returns messages: one of each lane with room in turn, those of a lane in order. */
  List<LeasedMessage> takeNext(int max, IntUnaryOperator capacityOfLane, long now) {
    if (max == 0 || laneQueue.isEmpty()) {
      return List.of();
    }
    laneQueue.forEach(lane -> lane.remainingCapacity = capacityOfLane.applyAsInt(lane.laneNumber));
    List<LeasedMessage> next = new ArrayList<>();
    List<LaneBuffer> full = new ArrayList<>();
    while (next.size() < max && !laneQueue.isEmpty()) {
      LaneBuffer lane = laneQueue.remove();
      if (lane.remainingCapacity <= 0) {
        full.add(lane);
        continue;
      }
      LaneBuffer served = earliestLaneOfSameQueue(lane);
      served.remainingCapacity--;
      LeasedMessage one = served.messages.remove();
      subtractFromTotals(one);
      next.add(one);
      served.lastProgressNanos = now;
      if (served != lane && served.size() == 0) {
        laneQueue.remove(served);
      }
      if (lane.size() > 0) {
        laneQueue.add(lane);
      }
    }
    laneQueue.addAll(full);
    return next;
  }

  /**
   * Of the lanes with room that share an ordered queue with this one, the lane whose message was
   * stored first. A batch is acknowledged only from its start, so a reader that stops half way, as
   * a replay with a limit does, would get again what it took out of that order.
   */
  private LaneBuffer earliestLaneOfSameQueue(LaneBuffer lane) {
    if (!lane.messages.element().inOrderedGroup) {
      return lane;
    }
    LaneBuffer earliest = lane;
    for (LaneBuffer other : laneQueue) {
      MessagePosition first = earliest.messages.element().position;
      MessagePosition candidate = other.messages.element().position;
      if (other.remainingCapacity > 0
          && candidate.offset() < first.offset()
          && candidate.queue().equals(first.queue())) {
        earliest = other;
      }
    }
    return earliest;
  }

  int size() {
    return size;
  }

  long bytes() {
    return bytes;
  }

  /** How many messages wait in stalled lanes. */
  int countInStalledLanes(IntUnaryOperator capacityOfLane, long now) {
    int stalled = 0;
    for (LaneBuffer lane : laneQueue) {
      if (now - lane.lastProgressNanos >= LANE_STALLED_AFTER.toNanos()
          && capacityOfLane.applyAsInt(lane.laneNumber) == 0) {
        stalled += lane.size();
      }
    }
    return stalled;
  }
}
