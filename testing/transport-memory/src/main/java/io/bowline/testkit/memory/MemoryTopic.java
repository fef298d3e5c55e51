// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A topic: its lanes, and the groups that read them. Guarded by the broker's lock. */
final class MemoryTopic {
  final List<LaneLog> lanes = new ArrayList<>();
  final Map<String, MemoryConsumerGroup> groups = new LinkedHashMap<>();

  @Nullable Growth latestLaneGrowth;

  MemoryTopic(int lanes) {
    growToLanes(lanes);
  }

  /** Adds empty lanes until there are this many. */
  void growToLanes(int count) {
    while (lanes.size() < count) {
      lanes.add(new LaneLog());
      groups.values().forEach(MemoryConsumerGroup::addLane);
    }
  }

  /**
   * Returns the group, creating it if necessary; a new one starts with the oldest stored message.
   */
  MemoryConsumerGroup getOrCreateGroup(String name) {
    return groups.computeIfAbsent(name, _ -> new MemoryConsumerGroup(lanes));
  }

  /** Creates a group with the messages from this time on, or with none; false if it exists. */
  boolean createGroupAt(String name, Optional<Instant> startTime) {
    if (groups.containsKey(name)) {
      return false;
    }
    long first = startTime.map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
    for (GroupLaneQueue lane : getOrCreateGroup(name).lanes) {
      lane.unacceptedMessages()
          .takeWhile(stored -> stored.storedAtMillis() < first)
          .toList()
          .forEach(stored -> lane.removeMessage(stored.offset()));
    }
    return true;
  }

  /** Stores a message and returns its offset; empty if the lane is full. */
  OptionalLong store(Outgoing message) {
    int lane = message.lane();
    LaneLog log = lanes.get(lane);
    boolean room =
        log.makeRoom(
            InMemoryBroker.LANE_CAPACITY,
            oldest ->
                groups.values().stream().anyMatch(g -> g.lanes.get(lane).isUnaccepted(oldest)));
    if (!room) {
      return OptionalLong.empty();
    }
    StoredMessage stored = log.append(message);
    groups.values().forEach(group -> group.lanes.get(lane).add(stored));
    return OptionalLong.of(stored.offset());
  }

  /** Deletes matching messages, so that no group receives them any more. */
  int deleteMatching(Predicate<Outgoing> filter) {
    int lost = 0;
    for (int lane = 0; lane < lanes.size(); lane++) {
      for (long offset : lanes.get(lane).removeMatching(filter)) {
        for (MemoryConsumerGroup group : groups.values()) {
          group.lanes.get(lane).removeMessage(offset);
        }
        lost++;
      }
    }
    return lost;
  }
}
