// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The messages that a consumer holds in memory, by lane. Confined to the polling thread. */
public final class ConsumerMessageBuffer {
  /** The assumed size of a message before any has arrived: 1 MiB. */
  private static final int INITIAL_SIZE_ESTIMATE_BYTES = 1 << 20;

  /** The most messages that are kept for {@link #takeRunningOfRemovedLanes}. */
  private static final int MAX_RUNNING_OF_REMOVED_LANES = 1_000;

  private final RedeliveryTracker earlierDeliveries;
  private final int overheadBytesPerMessage;
  private final Function<Integer, AssignedLaneState> laneFactory;
  private final Map<Integer, AssignedLaneState> lanes = new HashMap<>();
  private final List<InFlightMessage> runningMessagesOfRemovedLanes = new ArrayList<>();
  private int messageCount;
  private int awaitingGapStoreCount;
  private long bytes;
  private int largestRecentMessageBytes = INITIAL_SIZE_ESTIMATE_BYTES;

  public ConsumerMessageBuffer() {
    this(new RedeliveryTracker(), "", false, 0);
  }

  /**
   * Starts with no message held.
   *
   * @param overheadBytesPerMessage the bytes that each message counts besides its content
   */
  public ConsumerMessageBuffer(
      RedeliveryTracker earlierDeliveries,
      String group,
      boolean orderPerLane,
      int overheadBytesPerMessage) {
    this.overheadBytesPerMessage = overheadBytesPerMessage;
    this.laneFactory = lane -> new AssignedLaneState(lane, group, orderPerLane);
    this.earlierDeliveries = earlierDeliveries;
  }

  /** The messages of a lane; null if nothing has arrived by it during this assignment. */
  public @Nullable AssignedLaneState findLane(int lane) {
    return lanes.get(lane);
  }

  public AssignedLaneState getOrCreateLane(int lane) {
    return lanes.computeIfAbsent(lane, laneFactory);
  }

  /** Removes lanes: their messages no longer count, and no more of them are started. */
  public List<AssignedLaneState> removeLanes(Collection<Integer> laneNumbers) {
    List<AssignedLaneState> removed = new ArrayList<>();
    for (Integer lane : List.copyOf(laneNumbers)) {
      AssignedLaneState ended = lanes.remove(lane);
      if (ended != null) {
        ended.close();
        unlinkMessages(ended);
        messageCount -= ended.messageCount;
        awaitingGapStoreCount -= ended.awaitingGapStoreCount;
        bytes -= ended.bytes;
        removed.add(ended);
      }
    }
    return removed;
  }

  /** Unlinks all messages, so that one whose handler hangs does not keep the others in memory. */
  private void unlinkMessages(AssignedLaneState lane) {
    for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = lane.oldest()) {
      lane.remove(inFlight);
      if (inFlight.callStartAndEndCount() == 0 && !inFlight.isPassedOver()) {
        earlierDeliveries.rememberDeliveryWithoutCall(inFlight);
      }
      if (inFlight.isRunning()
          && runningMessagesOfRemovedLanes.size() < MAX_RUNNING_OF_REMOVED_LANES) {
        runningMessagesOfRemovedLanes.add(inFlight);
      }
    }
  }

  /** Messages whose handlers were running when their lanes were removed, since the last call. */
  public List<InFlightMessage> takeRunningOfRemovedLanes() {
    List<InFlightMessage> taken = List.copyOf(runningMessagesOfRemovedLanes);
    runningMessagesOfRemovedLanes.clear();
    return taken;
  }

  /** The lanes with messages in memory. */
  public Collection<AssignedLaneState> allLanes() {
    return lanes.values();
  }

  /** A copy of the messages, lane by lane and the oldest first. */
  public List<InFlightMessage> listMessages() {
    List<InFlightMessage> all = new ArrayList<>(messageCount);
    for (AssignedLaneState lane : lanes.values()) {
      for (InFlightMessage inFlight = lane.oldest();
          inFlight != null;
          inFlight = inFlight.nextInLane) {
        all.add(inFlight);
      }
    }
    return all;
  }

  /** Starts no more messages of any lane; they still count until their lanes are removed. */
  public List<AssignedLaneState> closeAllLanes() {
    lanes.values().forEach(AssignedLaneState::close);
    return List.copyOf(lanes.values());
  }

  public Collection<Integer> laneNumbers() {
    return lanes.keySet();
  }

  public void addArrived(InFlightMessage inFlight) {
    int size = Math.max(0, inFlight.delivery.size()) + overheadBytesPerMessage;
    inFlight.sizeBytes = size;
    largestRecentMessageBytes = decayingMaximum(largestRecentMessageBytes, size);
    inFlight.lane.largestRecentMessageBytes =
        decayingMaximum(inFlight.lane.largestRecentMessageBytes, size);
    inFlight.lane.add(inFlight);
    inFlight.lane.messageCount++;
    inFlight.lane.bytes += size;
    messageCount++;
    bytes += size;
  }

  /**
   * Updates the size of the largest recent message. It decays, so that a large message is forgotten
   * within some hundred smaller ones.
   */
  private static int decayingMaximum(int previousMaxBytes, int size) {
    return Math.max(Math.max(1, size), previousMaxBytes - previousMaxBytes / 64);
  }

  /** A message is finished, and stays until the gap store has saved that. */
  public void countAsAwaitingGapStore(InFlightMessage inFlight) {
    if (lanes.get(inFlight.lane.lane) == inFlight.lane) {
      inFlight.lane.awaitingGapStoreCount++;
      awaitingGapStoreCount++;
    }
  }

  /** The lanes with finished messages that wait for the gap store. */
  public List<Integer> lanesAwaitingGapStore() {
    return allLanes().stream()
        .filter(lane -> lane.awaitingGapStoreCount > 0)
        .map(lane -> lane.lane)
        .toList();
  }

  /** How many messages in memory are not finished yet. */
  public int unfinishedCount() {
    return messageCount - awaitingGapStoreCount;
  }

  public void removeSettled(InFlightMessage inFlight) {
    if (lanes.get(inFlight.lane.lane) == inFlight.lane) {
      int size = inFlight.sizeBytes;
      inFlight.lane.remove(inFlight);
      inFlight.lane.messageCount--;
      inFlight.lane.bytes -= size;
      messageCount--;
      if (inFlight.lane.awaitingGapStoreCount > 0) {
        inFlight.lane.awaitingGapStoreCount--;
        awaitingGapStoreCount--;
      }
      bytes -= size;
    }
  }

  public int messageCount() {
    return messageCount;
  }

  public long bytes() {
    return bytes;
  }

  /** The size of the largest recent message of any lane; a guess at first. */
  public int largestRecentMessageBytes() {
    return largestRecentMessageBytes;
  }
}
