// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.flow.LaneWindowUsage;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The lanes of one topic in a producer, and the change to another number of them. Meanwhile new
 * messages are held here, within the window, and their callers do not wait. Thread-safe; its
 * monitor is taken before the lock of a lane.
 */
final class ProducerTopicState {
  final String name;

  /** The lock that is held for the whole of a lookup, or of a move to another number of lanes. */
  final ReentrantLock laneChangeLock = new ReentrantLock();

  private final SendDispatcher dispatcher;
  private final Supplier<KeySendSettings> keyOptions;
  private final KeyStateMemoryLimiter memory;

  /**
   * All lanes that the topic ever had. Unused ones stay, since their numbers must never start
   * again.
   */
  private final List<LaneSender> allLanes = new ArrayList<>();

  private final List<LaneSend> sendsAwaitingLaneChange = new ArrayList<>();
  private boolean isBufferingSends;
  private OptionalLong grewAtNanos = OptionalLong.empty();
  private volatile LanePartitioner routing = new LanePartitioner(this::bufferOrReroute, List.of());

  ProducerTopicState(
      String name,
      SendDispatcher dispatcher,
      Supplier<KeySendSettings> keyOptions,
      KeyStateMemoryLimiter memory) {
    this.memory = memory;
    this.name = name;
    this.dispatcher = dispatcher;
    this.keyOptions = keyOptions;
  }

  LanePartitioner routing() {
    return routing;
  }

  /** The number of lanes in use; 0 before the first lookup. */
  int laneCount() {
    return routing.lanes.size();
  }

  synchronized boolean grewWithin(Duration time) {
    return grewAtNanos.isPresent()
        && dispatcher.clock.nanos() - grewAtNanos.getAsLong() < SteadyClock.nanos(time);
  }

  /** From now on, no lane accepts a message until {@link #resumeWithLaneCount}. */
  synchronized void bufferNewSends() {
    isBufferingSends = true;
    allLanes.forEach(lane -> lane.setRouting(null));
  }

  /** The messages with a key that lanes have accepted, and that have no outcome. */
  List<LaneSend> unresolvedKeyedSends() {
    return dispatcher.outcomes.unresolvedSends().stream()
        .filter(send ->
            send.key != null && send.arrivalNumber != 0 && name.equals(send.message.topic()))
        .toList();
  }

  /**
   * Takes messages that their lane did not accept because the number of lanes is changing or has
   * changed. They wait until the change is over, and then go to their new lanes.
   */
  private synchronized void bufferOrReroute(List<LaneSend> sends) {
    if (isBufferingSends) {
      sendsAwaitingLaneChange.addAll(sends);
    } else {
      sends.forEach(this::rerouteSend);
    }
  }

  /**
   * Continues with this number of lanes. If it is higher, the keys take their numbers with them, so
   * nothing may be {@link #unresolvedKeyedSends}.
   */
  synchronized void resumeWithLaneCount(int count) {
    if (count != laneCount()) {
      addLanesUpTo(count);
      if (count > laneCount() && laneCount() > 0) {
        moveKeysToNewLanes(count);
        grewAtNanos = OptionalLong.of(dispatcher.clock.nanos());
      }
      routing.replaced = true;
      routing = new LanePartitioner(this::bufferOrReroute, allLanes.subList(0, count));
    }
    isBufferingSends = false;
    try {
      sendsAwaitingLaneChange.forEach(this::rerouteSend);
    } finally {
      sendsAwaitingLaneChange.clear();
      routing.lanes.forEach(lane -> lane.setRouting(routing));
    }
  }

  private void addLanesUpTo(int count) {
    while (allLanes.size() < count) {
      LaneWindowUsage share =
          allLanes.isEmpty()
              ? LaneWindowUsage.ofFirstLane()
              : allLanes.getFirst().windowUsage.ofLane(allLanes.size());
      LaneId id = new LaneId(name, allLanes.size());
      LaneSender lane =
          new LaneSender(id, dispatcher, new KeySendQueueCache(memory, keyOptions.get()), share);
      allLanes.add(lane);
      memory.registerLaneEvictor(lane::tryEvictIdleKeys);
    }
    allLanes.forEach(lane -> lane.windowUsage.setTopicLaneCount(count));
  }

  /**
   * Moves the key numbers of each key to its new lane. If the numbering started again there, a
   * consumer's version guard would discard the messages as duplicates.
   */
  private void moveKeysToNewLanes(int newLaneCount) {
    KeySendQueueCache.KeyRedistribution moving =
        new KeySendQueueCache.KeyRedistribution(newLaneCount);
    for (int lane = 0; lane < allLanes.size(); lane++) {
      int number = lane;
      allLanes
          .get(lane)
          .updateKeyQueuesLocked(queues -> queues.moveOutKeysOfOtherLanes(number, moving));
    }
    for (int lane = 0; lane < newLaneCount; lane++) {
      int number = lane;
      allLanes.get(lane).updateKeyQueuesLocked(queues -> queues.moveInOwnKeys(number, moving));
    }
  }

  private void rerouteSend(LaneSend send) {
    LaneSender to = routing.chooseLane(send);
    send.lane().transferSend(send, to);
    to.acceptRerouted(send);
  }

  /** The last failure since the last confirm in a lane; in any, if the lane is negative. */
  synchronized Optional<TransportException> lastFailure(int lane) {
    return IntStream.range(0, allLanes.size())
        .filter(one -> lane < 0 || one == lane)
        .mapToObj(one -> allLanes.get(one).lastFailure())
        .filter(Objects::nonNull)
        .findFirst();
  }
}
