// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.ReadAheadLimits;
import io.bowline.kafka.engine.message.KafkaDelivery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Records that the client has returned but that were not handed out, by lane, within the bounds of
 * {@link ReadAheadLimits}. If their lane moves, another member gets them. Confined to the polling
 * thread.
 */
final class FetchedRecordBuffer {
  private static final long SLOW_DRAIN_AFTER_NANOS = 1_000_000_000;

  private final AssignedLaneTracker assignedLanes;
  private final ReadAheadLimits bounds;
  private final NewLaneFences fences;

  /** The record buffer of each lane whose fetch position is known. */
  private final Map<Integer, LaneFetchBuffer> lanes = new HashMap<>();

  /** The lanes that have records, in the order in which they are served. */
  private final Deque<LaneFetchBuffer> laneQueue = new ArrayDeque<>();

  private long lastQuickDrainNanos = System.nanoTime();

  FetchedRecordBuffer(
      AssignedLaneTracker assignedLanes, ReadAheadLimits bounds, NewLaneFences fences) {
    this.fences = fences;
    this.assignedLanes = assignedLanes;
    this.bounds = bounds;
  }

  /** Sets the next offset to fetch for a lane, which follows all of its buffered records. */
  void setNextFetchPosition(int lane, OffsetAndMetadata position) {
    LaneFetchBuffer fetched =
        lanes.computeIfAbsent(lane, number -> new LaneFetchBuffer(number, position));
    fetched.setNextFetchPosition(position);
    if (fetched.isEmpty()) {
      assignedLanes.advancePosition(lane, position);
    }
  }

  /** The next offset to fetch of a lane that has a position. */
  OffsetAndMetadata nextFetchPosition(int lane) {
    return requireLane(lane).nextFetchPosition();
  }

  /** Adds records, at least one, to a lane that has a position. */
  void add(int lane, List<ConsumerRecord<byte[], byte[]>> records) {
    LaneFetchBuffer fetched = requireLane(lane);
    if (fetched.isEmpty()) {
      laneQueue.add(fetched);
    }
    fetched.add(records);
  }

  boolean hasRecords(int lane) {
    LaneFetchBuffer fetched = lanes.get(lane);
    return fetched != null && !fetched.isEmpty();
  }

  /**
   * Whether a lane has filled its share of memory and should be paused. A lane that {@linkplain
   * LaneFetchBuffer#isDrainingQuickly drains quickly} never counts as full: it would run out of
   * records while the broker holds back a fetch of the other, idle lanes.
   */
  boolean isFull(int lane, long now) {
    LaneFetchBuffer fetched = requireLane(lane);
    return fetched.isFull(bytesPerLane()) && !fetched.isDrainingQuickly(now);
  }

  /**
   * Whether the lanes that drain quickly have filled the shared memory. They are never paused one
   * by one, so all fetching then stops for a moment.
   */
  boolean areFastDrainingLanesFull(long now) {
    long bytes = 0;
    for (LaneFetchBuffer fetched : laneQueue) {
      bytes += fetched.isDrainingQuickly(now) ? fetched.bufferedBytes() : 0;
    }
    return bytes >= bounds.bytesSharedByLanes();
  }

  /** Whether records are waiting, and no lane has been drained quickly for a while. */
  boolean isDrainingSlowly(long now) {
    return !laneQueue.isEmpty() && now - lastQuickDrainNanos > SLOW_DRAIN_AFTER_NANOS;
  }

  /** How much can be added before records are {@linkplain #trimLargestLanes trimmed}. */
  long freeBytes() {
    long free = bounds.maxFetchedBytes();
    for (LaneFetchBuffer fetched : laneQueue) {
      free -= fetched.bufferedBytes();
    }
    return free;
  }

  /** Counts the buffered records that {@link #handOut} could deliver now. */
  long countReady(IntUnaryOperator capacityOfLane) {
    long ready = 0;
    for (LaneFetchBuffer fetched : laneQueue) {
      int lane = fetched.lane();
      long most =
          fences.isFenced(lane)
              ? 0
              : Math.min(capacityOfLane.applyAsInt(lane), assignedLanes.remainingOffsetSpan(lane));
      ready += Math.max(0, Math.min(most, fetched.recordCount()));
    }
    return ready;
  }

  /** Hands out at most {@code max} records. A lane that was served comes last the next time. */
  void handOut(int max, IntUnaryOperator capacityOfLane, List<? super KafkaDelivery> output) {
    int left = max;
    long now = System.nanoTime();
    for (int i = laneQueue.size(); i > 0 && left > 0; i--) {
      LaneFetchBuffer fetched = laneQueue.remove();
      long before = fetched.bufferedBytes();
      left -= handOut(fetched, Math.min(left, capacityOfLane.applyAsInt(fetched.lane())), output);
      fetched.drainRate.recordHandedOut(before - fetched.bufferedBytes(), now);
      if (fetched.isDrainingQuickly(now)) {
        lastQuickDrainNanos = now;
      }
      if (fetched.isEmpty()) {
        assignedLanes.advancePosition(fetched.lane(), fetched.nextFetchPosition());
      } else {
        laneQueue.add(fetched);
      }
    }
  }

  private int handOut(LaneFetchBuffer fetched, int max, List<? super KafkaDelivery> output) {
    long most = Math.min(max, assignedLanes.remainingOffsetSpan(fetched.lane()));
    int count = 0;
    for (; count < most && !fetched.isEmpty() && fences.tryPass(fetched.peekFirst()); count++) {
      int size = fetched.sizeOfFirst();
      output.add(
          Objects.requireNonNull(assignedLanes.handOut(fetched.takeFirst())).setCachedSize(size));
    }
    return count;
  }

  /**
   * If the records exceed their bound, cuts the largest lanes back to an equal part of it.
   *
   * @param exemptLanes lanes that cannot be fetched again
   * @return the lanes whose position has moved back
   */
  List<Integer> trimLargestLanes(Set<Integer> exemptLanes) {
    long excess = -freeBytes();
    if (excess <= 0) {
      return List.of();
    }
    List<LaneFetchBuffer> largestFirst = new ArrayList<>(laneQueue);
    largestFirst.sort(Comparator.comparingLong(LaneFetchBuffer::bufferedBytes).reversed());
    long part = bounds.maxFetchedBytes() / laneQueue.size();
    List<Integer> trimmed = new ArrayList<>();
    for (LaneFetchBuffer fetched : largestFirst) {
      long before = fetched.bufferedBytes();
      if (excess > 0 && !exemptLanes.contains(fetched.lane()) && fetched.trimTo(part)) {
        excess -= before - fetched.bufferedBytes();
        trimmed.add(fetched.lane());
      }
    }
    return trimmed;
  }

  /** Drops the records and positions of these lanes. */
  void dropLanes(Set<Integer> droppedLanes) {
    lanes.keySet().removeAll(droppedLanes);
    fences.dropLanes(droppedLanes);
    laneQueue.removeIf(fetched -> droppedLanes.contains(fetched.lane()));
  }

  private long bytesPerLane() {
    return Math.max(1, bounds.bytesSharedByLanes() / Math.max(1, laneQueue.size()));
  }

  private LaneFetchBuffer requireLane(int lane) {
    return Objects.requireNonNull(lanes.get(lane));
  }
}
