// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.flow.WindowShare;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;

/**
 * The lanes of one topic in a producer, and the change to another number of them. Meanwhile new
 * messages are held here, within the window, and their callers do not wait. Thread-safe; its
 * monitor is taken before the lock of a lane.
 */
final class TopicRoute {
  final String name;

  /** The lock that is held for the whole of a lookup, or of a move to another number of lanes. */
  final ReentrantLock changing = new ReentrantLock();

  private final SendDispatcher dispatcher;
  private final KeyOptions keys;
  private final KeyMemory memory;

  /**
   * All lanes that the topic ever had. Unused ones stay, since their numbers must never start
   * again.
   */
  private final List<LaneSender> all = new ArrayList<>();

  private final List<LaneSend> held = new ArrayList<>();
  private boolean holding;
  private OptionalLong grewAt = OptionalLong.empty();
  private volatile Routing routing = new Routing(this::holdOrReroute, List.of());

  TopicRoute(String name, SendDispatcher dispatcher, KeyOptions keys, KeyMemory memory) {
    this.memory = memory;
    this.name = name;
    this.dispatcher = dispatcher;
    this.keys = keys;
  }

  Routing routing() {
    return routing;
  }

  /** The number of lanes in use; 0 before the first lookup. */
  int count() {
    return routing.lanes.size();
  }

  synchronized boolean grewWithin(Duration time) {
    return grewAt.isPresent()
        && dispatcher.clock.nanos() - grewAt.getAsLong() < SteadyClock.nanos(time);
  }

  /** From now on, no lane accepts a message until {@link #resume}. */
  synchronized void hold() {
    holding = true;
    all.forEach(lane -> lane.setRouting(null));
  }

  /** The messages with a key that lanes have accepted, and that have no outcome. */
  List<LaneSend> unresolved() {
    return dispatcher.outcomes.open().stream()
        .filter(send -> send.key != null && send.arrival != 0 && name.equals(send.message.topic()))
        .toList();
  }

  /**
   * Takes messages that their lane did not accept, since it is held or they were routed earlier.
   */
  private synchronized void holdOrReroute(List<LaneSend> sends) {
    if (holding) {
      held.addAll(sends);
    } else {
      sends.forEach(this::rerouteSend);
    }
  }

  /**
   * Continues with this number of lanes. If it is higher, the keys take their numbers with them, so
   * nothing may be {@link #unresolved}.
   */
  synchronized void resume(int count) {
    if (count != count()) {
      addLanes(count);
      if (count > count() && count() > 0) {
        moveKeys(count);
        grewAt = OptionalLong.of(dispatcher.clock.nanos());
      }
      routing.replaced = true;
      routing = new Routing(this::holdOrReroute, all.subList(0, count));
    }
    holding = false;
    try {
      held.forEach(this::rerouteSend);
    } finally {
      held.clear();
      routing.lanes.forEach(lane -> lane.setRouting(routing));
    }
  }

  private void addLanes(int count) {
    while (all.size() < count) {
      WindowShare share =
          all.isEmpty() ? WindowShare.ofFirstLane() : all.get(0).share.ofLane(all.size());
      LaneId id = new LaneId(name, all.size());
      LaneSender lane = new LaneSender(id, dispatcher, new KeySendQueues(memory, keys), share);
      all.add(lane);
      memory.addLane(lane::forgetSomeKeys);
    }
    all.forEach(lane -> lane.share.topicHas(count));
  }

  /** If the numbers of a key started again in its new lane, a version guard would discard them. */
  private void moveKeys(int count) {
    KeySendQueues.Moving moving = new KeySendQueues.Moving(count);
    for (int lane = 0; lane < all.size(); lane++) {
      int number = lane;
      all.get(lane).updateKeys(queues -> queues.moveOut(number, moving));
    }
    for (int lane = 0; lane < count; lane++) {
      int number = lane;
      all.get(lane).updateKeys(queues -> queues.moveIn(number, moving));
    }
  }

  private void rerouteSend(LaneSend send) {
    LaneSender to = routing.chooseLane(send);
    send.lane().transferSend(send, to);
    to.acceptDiverted(send);
  }

  /** The last failure since the last confirm in a lane; in any, if the lane is negative. */
  synchronized Optional<TransportException> lastFailure(int lane) {
    return IntStream.range(0, all.size())
        .filter(one -> lane < 0 || one == lane)
        .mapToObj(one -> all.get(one).lastFailure())
        .filter(Objects::nonNull)
        .findFirst();
  }
}
