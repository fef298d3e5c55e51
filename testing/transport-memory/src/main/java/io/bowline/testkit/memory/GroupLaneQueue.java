// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.Watermark;
import io.bowline.transport.Fence;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The messages of a lane that a group has not accepted, and the member that holds the lane. */
final class GroupLaneQueue {
  final int laneNumber;
  @Nullable MemoryGroupMember owner;
  private final TreeMap<Long, UnacceptedMessage> unacceptedByOffset = new TreeMap<>();

  /** The unaccepted messages that no member holds. */
  private final TreeMap<Long, UnacceptedMessage> deliverableByOffset = new TreeMap<>();

  /** A message that the group has not accepted. */
  static final class UnacceptedMessage {
    final StoredMessage stored;
    int attempts;
    @Nullable MemoryGroupMember deliveredTo;
    final @Nullable Fence laneGrowthFence;

    UnacceptedMessage(StoredMessage stored) {
      this.stored = stored;
      String mark = stored.message().headers().get(Watermark.HEADER);
      laneGrowthFence =
          mark == null ? null : Fence.read(mark, stored.message().lane()).orElse(null);
    }
  }

  GroupLaneQueue(int laneNumber) {
    this.laneNumber = laneNumber;
  }

  void add(StoredMessage message) {
    UnacceptedMessage fresh = new UnacceptedMessage(message);
    unacceptedByOffset.put(message.offset(), fresh);
    deliverableByOffset.put(message.offset(), fresh);
  }

  boolean isUnaccepted(long offset) {
    return unacceptedByOffset.containsKey(offset);
  }

  boolean hasUnacceptedUpTo(long offset) {
    return unacceptedByOffset.floorKey(offset) != null;
  }

  /**
   * Returns the next record to deliver if it is a fence: a record that holds back a newly added
   * lane until the earlier messages of its keys are done.
   */
  Optional<Fence> fenceAtHeadOfLane() {
    return Optional.ofNullable(deliverableByOffset.firstEntry())
        .map(next -> next.getValue().laneGrowthFence);
  }

  void removeMessage(long offset) {
    unacceptedByOffset.remove(offset);
    deliverableByOffset.remove(offset);
  }

  /** The pending messages, oldest first. */
  Stream<StoredMessage> unacceptedMessages() {
    return unacceptedByOffset.values().stream().map(one -> one.stored);
  }

  int unacceptedCount() {
    return unacceptedByOffset.size();
  }

  /** When the oldest unaccepted message was stored; empty if there is none. */
  OptionalLong oldestStoredAtNanos() {
    return unacceptedByOffset.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(unacceptedByOffset.firstEntry().getValue().stored.storedAtNanos());
  }

  /**
   * Delivers the oldest available message. Returns null if there is none, or if this lane was newly
   * added and must still wait for earlier messages in its parent lane.
   */
  @Nullable MemoryDelivery deliverNext(MemoryGroupMember member, Predicate<Fence> isFenceOpen) {
    if (deliverableByOffset.isEmpty() || !fenceAtHeadOfLane().map(isFenceOpen::test).orElse(true)) {
      return null;
    }
    UnacceptedMessage next = deliverableByOffset.pollFirstEntry().getValue();
    next.deliveredTo = member;
    next.attempts++;
    return new MemoryDelivery(next.stored, next.attempts, member);
  }

  /** Whether the member still holds this delivery. */
  boolean isStillHeldByMember(MemoryDelivery delivery) {
    UnacceptedMessage held = unacceptedByOffset.get(delivery.offset());
    return held != null
        && held.deliveredTo == delivery.member()
        && held.attempts == delivery.attempt()
        && owner == delivery.member();
  }

  /**
   * Makes all unacknowledged messages deliverable again after the member that held the lane has
   * gone.
   */
  void unassignAndRequeueDeliveries() {
    for (UnacceptedMessage held : unacceptedByOffset.values()) {
      if (held.deliveredTo != null) {
        held.deliveredTo = null;
        deliverableByOffset.put(held.stored.offset(), held);
      }
    }
    owner = null;
  }
}
