// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.Fence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The members of a group and their lanes: lane {@code i} belongs to member {@code i mod members},
 * in the order in which they joined. A running member loses a lane only during its own poll.
 */
final class MemoryConsumerGroup {
  final List<GroupLaneQueue> lanes = new ArrayList<>();
  private final List<MemoryGroupMember> members = new ArrayList<>();

  MemoryConsumerGroup(List<LaneLog> logs) {
    for (int lane = 0; lane < logs.size(); lane++) {
      GroupLaneQueue fresh = new GroupLaneQueue(lane);
      logs.get(lane).forEach(fresh::add);
      lanes.add(fresh);
    }
  }

  void addLane() {
    lanes.add(new GroupLaneQueue(lanes.size()));
    assignFreeLanes();
  }

  /**
   * Whether the group may read past a fence, the record that holds back a newly added lane. It may
   * once it has acknowledged all messages up to the fence's position in the parent lane, from which
   * the new lane's keys came.
   */
  boolean hasFinishedParentLaneUpTo(Fence fence) {
    return !lanes.get(fence.parent()).hasUnacceptedUpTo(fence.position());
  }

  boolean hasMembers() {
    return !members.isEmpty();
  }

  void join(MemoryGroupMember member) {
    members.add(member);
    assignFreeLanes();
  }

  /** Removes members as if they had crashed; their unsettled messages can be delivered at once. */
  void removeMembers(Predicate<MemoryGroupMember> filter) {
    for (MemoryGroupMember member : List.copyOf(members)) {
      if (filter.test(member)) {
        member.removed = true;
        members.remove(member);
        lanes.stream()
            .filter(lane -> lane.owner == member)
            .forEach(GroupLaneQueue::unassignAndRequeueDeliveries);
      }
    }
    assignFreeLanes();
  }

  Set<Integer> lanesOf(MemoryGroupMember member) {
    Set<Integer> held = new TreeSet<>();
    lanes.stream().filter(lane -> lane.owner == member).forEach(lane -> held.add(lane.laneNumber));
    return held;
  }

  /** The lanes that a member must hand over to others. */
  Set<Integer> lanesToRevoke(MemoryGroupMember member) {
    Set<Integer> leaving = lanesOf(member);
    leaving.removeIf(lane -> members.get(lane % members.size()) == member);
    return leaving;
  }

  void revokeLanes(MemoryGroupMember member, Set<Integer> revokedLanes) {
    for (int lane : revokedLanes) {
      if (lanes.get(lane).owner == member) {
        lanes.get(lane).unassignAndRequeueDeliveries();
      }
    }
    assignFreeLanes();
  }

  /** Counts the unaccepted messages of each lane, and finds the age of the oldest. */
  Backlog backlog(String topic, String group) {
    Map<Integer, Long> left = new TreeMap<>();
    lanes.forEach(lane -> left.put(lane.laneNumber, (long) lane.unacceptedCount()));
    Backlog all = Backlog.ofLanes(topic, group, left, Quality.EXACT);
    long now = System.nanoTime();
    return lanes.stream()
        .flatMapToLong(lane -> lane.oldestStoredAtNanos().stream())
        .map(since -> now - since)
        .max()
        .stream()
        .mapToObj(Duration::ofNanos)
        .map(all::age)
        .findFirst()
        .orElse(all);
  }

  private void assignFreeLanes() {
    if (members.isEmpty()) {
      return;
    }
    for (GroupLaneQueue lane : lanes) {
      if (lane.owner == null) {
        lane.owner = members.get(lane.laneNumber % members.size());
      }
    }
  }
}
