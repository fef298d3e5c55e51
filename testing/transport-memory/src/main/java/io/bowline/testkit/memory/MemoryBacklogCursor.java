// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.Received.Origin;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The messages that a group had not accepted at one moment. Confined to one thread. */
final class MemoryBacklogCursor implements BacklogCursor {
  private final List<List<StoredMessage>> retainedByLane = new ArrayList<>();
  private final Set<LaneOffset> acceptedPositions = new HashSet<>();
  private List<StoredMessage> messagesToRead;
  private int nextIndex;

  private record LaneOffset(int lane, long offset) {}

  /** Takes a snapshot of a group's messages. The caller holds the broker's lock. */
  MemoryBacklogCursor(List<LaneLog> logs, MemoryConsumerGroup group) {
    messagesToRead = group.lanes.stream().flatMap(GroupLaneQueue::unacceptedMessages).toList();
    for (GroupLaneQueue lane : group.lanes) {
      retainedByLane.add(new ArrayList<>());
      logs.get(lane.laneNumber).forEach(stored -> addToSnapshot(stored, lane));
    }
  }

  private void addToSnapshot(StoredMessage stored, GroupLaneQueue lane) {
    retainedByLane.getLast().add(stored);
    if (!lane.isUnaccepted(stored.offset())) {
      acceptedPositions.add(new LaneOffset(lane.laneNumber, stored.offset()));
    }
  }

  @Override
  public Predicate<Origin> unacknowledged() {
    return at ->
        !acceptedPositions.contains(new LaneOffset(at.lane(), Long.parseLong(at.position())));
  }

  @Override
  public void rewind(@Nullable String key) {
    messagesToRead = retainedByLane.stream().flatMap(List::stream).toList();
  }

  @Override
  public void skipToNewest(long count) {
    messagesToRead =
        retainedByLane.stream()
            .flatMap(lane -> lane.stream().skip(Math.max(0, lane.size() - count)))
            .toList();
  }

  @Override
  public long size() {
    return messagesToRead.size();
  }

  @Override
  public List<Delivery> next(Duration wait) {
    return isAtEnd()
        ? List.of()
        : List.of(new MemoryDelivery(messagesToRead.get(nextIndex++), 1, null));
  }

  @Override
  public boolean isAtEnd() {
    return nextIndex == messagesToRead.size();
  }

  @Override
  public List<Loss> losses() {
    return List.of();
  }

  @Override
  public void close() {
    // The cursor holds no resources.
  }
}
