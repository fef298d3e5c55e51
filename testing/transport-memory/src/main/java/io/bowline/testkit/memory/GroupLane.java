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
final class GroupLane {
  final int number;
  @Nullable Membership owner;
  private final TreeMap<Long, Pending> pending = new TreeMap<>();

  /** The unaccepted messages that no member holds. */
  private final TreeMap<Long, Pending> available = new TreeMap<>();

  /** A message that the group has not accepted. */
  static final class Pending {
    final StoredMessage stored;
    int attempts;
    @Nullable Membership holder;
    final @Nullable Fence fence;

    Pending(StoredMessage stored) {
      this.stored = stored;
      String mark = stored.message().headers().get(Watermark.HEADER);
      fence = mark == null ? null : Fence.read(mark, stored.message().lane()).orElse(null);
    }
  }

  GroupLane(int number) {
    this.number = number;
  }

  void add(StoredMessage message) {
    Pending fresh = new Pending(message);
    pending.put(message.offset(), fresh);
    available.put(message.offset(), fresh);
  }

  boolean holds(long offset) {
    return pending.containsKey(offset);
  }

  boolean holdsUpTo(long offset) {
    return pending.floorKey(offset) != null;
  }

  /** The fence that is the next record to deliver, if any. */
  Optional<Fence> nextFence() {
    return Optional.ofNullable(available.firstEntry()).map(next -> next.getValue().fence);
  }

  void forget(long offset) {
    pending.remove(offset);
    available.remove(offset);
  }

  /** The pending messages, oldest first. */
  Stream<StoredMessage> messages() {
    return pending.values().stream().map(one -> one.stored);
  }

  int size() {
    return pending.size();
  }

  /** When the oldest unaccepted message was stored; empty if there is none. */
  OptionalLong oldestSince() {
    return pending.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(pending.firstEntry().getValue().stored.since());
  }

  /** Delivers the oldest available message; null if there is none, or it is a closed fence. */
  @Nullable MemoryDelivery take(Membership member, Predicate<Fence> open) {
    if (available.isEmpty() || !nextFence().map(open::test).orElse(true)) {
      return null;
    }
    Pending next = available.pollFirstEntry().getValue();
    next.holder = member;
    next.attempts++;
    return new MemoryDelivery(next.stored, next.attempts, member);
  }

  /** Whether the member still holds this delivery. */
  boolean owns(MemoryDelivery delivery) {
    Pending held = pending.get(delivery.offset());
    return held != null
        && held.holder == delivery.member()
        && held.attempts == delivery.attempt()
        && owner == delivery.member();
  }

  /** Releases all deliveries of an owner that has gone. */
  void free() {
    for (Pending held : pending.values()) {
      if (held.holder != null) {
        held.holder = null;
        available.put(held.stored.offset(), held);
      }
    }
    owner = null;
  }
}
