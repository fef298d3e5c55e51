// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waiting queues in the order of their turns: lanes take turns, and so do the keys of a lane. A
 * lane that occupies its share of the handlers is passed over while others wait, so that its slow
 * calls do not slow down the others. Guarded by the lock of {@link ReadyKeyDispatcher}.
 */
final class LaneRoundRobinQueue {
  /** The lanes with waiting queues, the next one first. */
  private final Deque<AssignedLaneState> lanesInRoundRobinOrder = new ArrayDeque<>();

  private final Function<AssignedLaneState, Deque<KeyQueue>> waitingQueuesOfLane;
  private final IntSupplier concurrency;

  /**
   * Starts with no queue waiting.
   *
   * @param waitingQueuesOfLane returns where a lane keeps its waiting queues
   */
  LaneRoundRobinQueue(
      Function<AssignedLaneState, Deque<KeyQueue>> waitingQueuesOfLane, IntSupplier concurrency) {
    this.waitingQueuesOfLane = waitingQueuesOfLane;
    this.concurrency = concurrency;
  }

  boolean isEmpty() {
    return lanesInRoundRobinOrder.isEmpty();
  }

  void add(KeyQueue queue, AssignedLaneState lane) {
    Deque<KeyQueue> queues = waitingQueuesOfLane.apply(lane);
    if (queues.isEmpty()) {
      lanesInRoundRobinOrder.add(lane);
    }
    queues.add(queue);
    lane.readyQueueCount.setRelease(lane.readyQueues.size());
  }

  /**
   * Removes the first waiting key queue of this lane, even if another lane is next to get a
   * handler; null if the lane has none.
   */
  @Nullable KeyQueue poll(AssignedLaneState lane) {
    Deque<KeyQueue> queues = waitingQueuesOfLane.apply(lane);
    KeyQueue queue = queues.poll();
    if (queue != null && queues.isEmpty()) {
      lanesInRoundRobinOrder.remove(lane);
    }
    lane.readyQueueCount.setRelease(lane.readyQueues.size());
    return queue;
  }

  /**
   * Puts the key queue first among those of its lane that wait for a handler. The order in which
   * the lanes are served does not change.
   */
  void addFirst(KeyQueue queue, AssignedLaneState lane) {
    Deque<KeyQueue> queues = waitingQueuesOfLane.apply(lane);
    if (queues.isEmpty()) {
      lanesInRoundRobinOrder.add(lane);
    }
    queues.addFirst(queue);
    lane.readyQueueCount.setRelease(lane.readyQueues.size());
  }

  /** The queues that are next, an equal share of each lane. They keep their places. */
  List<KeyQueue> peekNextQueues(int max) {
    int share = Math.max(1, max / Math.max(1, lanesInRoundRobinOrder.size()));
    return lanesInRoundRobinOrder.stream()
        .flatMap(lane -> waitingQueuesOfLane.apply(lane).stream().limit(share))
        .limit(max)
        .toList();
  }

  KeyQueue removeNextQueue() {
    int count = lanesInRoundRobinOrder.size();
    for (int i = 1;
        i < count
            && (long) lanesInRoundRobinOrder.element().runningCount() * count
                >= concurrency.getAsInt();
        i++) {
      lanesInRoundRobinOrder.add(lanesInRoundRobinOrder.remove());
    }
    AssignedLaneState lane = lanesInRoundRobinOrder.remove();
    Deque<KeyQueue> queues = waitingQueuesOfLane.apply(lane);
    KeyQueue queue = queues.remove();
    lane.readyQueueCount.setRelease(lane.readyQueues.size());
    if (!queues.isEmpty()) {
      lanesInRoundRobinOrder.add(lane);
    }
    return queue;
  }
}
