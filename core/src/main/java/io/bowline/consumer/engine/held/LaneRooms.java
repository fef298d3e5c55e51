// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import java.util.function.IntUnaryOperator;

/**
 * Flow control: decides before each poll how many more messages each lane may take. A lane reads a
 * little ahead of its handlers. It reads further only while its keys cannot keep its share of the
 * handlers busy, as behind a run of one key, a failing key or an open circuit, and never beyond its
 * {@linkplain MemoryShares share of the memory}. It reads what handler threads write, so a count
 * may be slightly out of date. No threads and no clock; confined to the polling thread.
 */
public final class LaneRooms implements IntUnaryOperator {
  /** The most messages of one poll. */
  private static final int MAX_POLL_MESSAGES = 500;

  /** What all lanes together read ahead while handlers have work; more would only cost memory. */
  private static final int READ_AHEAD_MESSAGES = 1_000;

  /** The least that one lane reads ahead, however many there are. */
  private static final int MIN_READ_AHEAD_PER_LANE = 16;

  private final HeldMessages heldMessages;
  private final int maxMessages;

  private final int concurrency;
  private final int readAhead;
  private final MemoryShares messageShares;

  /** All lanes as one, for a transport that cannot pause a lane alone. */
  private final LaneMessages allLanesCombined = new LaneMessages(0);

  /** Stands for every lane by which nothing has arrived yet. */
  private final LaneMessages laneWithoutArrivals = new LaneMessages(0);

  private long maxBytes;

  /** The limit of all lanes together, which is above {@link #maxBytes} after that has fallen. */
  private long effectiveMaxBytes;

  private MemoryShares byteShares;
  private int busyLanes;
  private int runningCalls;
  private int totalRoom;
  private int lanesWithRoom;
  private int messagesUntilRoom;
  private boolean pausedLaneRanEmpty;
  private boolean readsAheadForProbe;

  /**
   * Creates the flow control of one subscription.
   *
   * @param batch the most messages of one call of the handler
   */
  public LaneRooms(
      HeldMessages heldMessages, int maxMessages, long maxBytes, int concurrency, int batch) {
    this.heldMessages = heldMessages;
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
    this.effectiveMaxBytes = maxBytes;
    this.concurrency = concurrency;
    this.readAhead =
        (int) Math.min(maxMessages, Math.max(READ_AHEAD_MESSAGES, 2L * concurrency * batch));
    this.messageShares = new MemoryShares(maxMessages);
    this.byteShares = new MemoryShares(maxBytes);
  }

  /**
   * Changes the limit of bytes, from the next update on. What stalled lanes hold beyond a lower
   * limit cannot be taken back, and must not cost the other lanes their reserves.
   */
  public void limitBytes(long most) {
    effectiveMaxBytes =
        Math.max(most, Math.min(effectiveMaxBytes, heldMessages.bytes() + most / 2));
    if (most != maxBytes) {
      maxBytes = most;
      byteShares = new MemoryShares(most);
    }
  }

  /** Sets whether lanes read as far as they may, because an open circuit needs a good message. */
  public void setReadAheadForProbe(boolean on) {
    readsAheadForProbe = on;
  }

  /**
   * Decides for the next poll, and returns how many messages it may return in all.
   *
   * @param lanes the lanes of the topic; 0 if they cannot be paused alone
   */
  public int recomputeRooms(int lanes) {
    lanesWithRoom = 0;
    messagesUntilRoom = 0;
    pausedLaneRanEmpty = false;
    if (lanes > 0) {
      recomputePerLane(Math.max(lanes, heldMessages.allLanes().size()));
    } else {
      recomputeForCombinedLanes();
    }
    return Math.min(totalRoom, MAX_POLL_MESSAGES);
  }

  private void recomputePerLane(int lanes) {
    messageShares.reset(lanes);
    byteShares.reset(lanes);
    busyLanes = 0;
    runningCalls = 0;
    long most = 0;
    for (LaneMessages lane : heldMessages.allLanes()) {
      messageShares.addLaneUsage(lane.messageCount);
      byteShares.addLaneUsage(lane.bytes);
      runningCalls += lane.runningCount();
      busyLanes += lane.runningCount() + lane.waitingKeys() > 0 ? 1 : 0;
      most = Math.max(most, lane.bytes);
    }
    // A lane that has overshot by a poll of very large messages does not stop the others.
    totalRoom =
        remainingCapacity(
            heldMessages.bytes() - (lanes == 1 ? 0 : Math.max(0, most - maxBytes / 2)));
    for (LaneMessages lane : heldMessages.allLanes()) {
      computeLaneRoom(lane, lane.runningCount(), lane.waitingKeys());
      lanesWithRoom += lane.roomForMessages > 0 ? 1 : 0;
    }
    computeLaneRoom(laneWithoutArrivals, 0, 0);
    if (lanesWithRoom == 0 && heldMessages.allLanes().size() == lanes) {
      totalRoom = 0;
    }
  }

  private void recomputeForCombinedLanes() {
    messageShares.reset(1);
    byteShares.reset(1);
    busyLanes = 1;
    runningCalls = 0;
    int waiting = 0;
    for (LaneMessages lane : heldMessages.allLanes()) {
      runningCalls += lane.runningCount();
      waiting += lane.waitingKeys();
    }
    allLanesCombined.wasFull = false;
    allLanesCombined.messageCount = heldMessages.messageCount();
    allLanesCombined.bytes = heldMessages.bytes();
    totalRoom = remainingCapacity(heldMessages.bytes());
    computeLaneRoom(allLanesCombined, runningCalls, waiting);
    totalRoom = allLanesCombined.roomForMessages;
    laneWithoutArrivals.roomForMessages = totalRoom;
    lanesWithRoom = totalRoom > 0 ? heldMessages.allLanes().size() : 0;
    for (LaneMessages lane : heldMessages.allLanes()) {
      lane.roomForMessages = totalRoom;
      lane.wasFull |= allLanesCombined.wasFull;
      lane.wasPaused |= totalRoom == 0;
    }
  }

  /** How many messages fit into the limits of the whole consumer. */
  public int remainingCapacity() {
    return Math.min(MAX_POLL_MESSAGES, remainingCapacity(heldMessages.bytes()));
  }

  private int remainingCapacity(long usedBytes) {
    if (heldMessages.messageCount() > 0 && usedBytes >= effectiveMaxBytes) {
      return 0;
    }
    long byBytes = Math.max(1, (effectiveMaxBytes - usedBytes) / heldMessages.largestRecentBytes());
    return (int) Math.max(0, Math.min(maxMessages - heldMessages.messageCount(), byBytes));
  }

  private void computeLaneRoom(LaneMessages lane, int calls, int waiting) {
    int unfinished = lane.messageCount - lane.awaitingSaveCount;
    boolean working = calls + waiting > 0;
    int sharers = busyLanes + (working ? 0 : 1);
    int ahead =
        Math.min(readAhead, Math.max(MIN_READ_AHEAD_PER_LANE, readAhead / Math.max(1, sharers)));
    boolean hungry =
        (lane.sharedQueueKey == null || !working)
            && (readsAheadForProbe
                || (2L * waiting * sharers < concurrency
                    && (runningCalls < concurrency || (long) calls * sharers < concurrency)));
    long size =
        lane.largestRecentBytes > 0 ? lane.largestRecentBytes : heldMessages.largestRecentBytes();
    long atOnce =
        Math.min(
            messageShares.availableInOnePoll(lane.messageCount),
            byteShares.availableInOnePoll(lane.bytes) / size);
    long free =
        atOnce == 0
            ? 0
            : Math.min(
                messageShares.availableInTotal(lane.messageCount),
                byteShares.availableInTotal(lane.bytes) / size);
    // A lane resumes only when it has room for a good part of what it may hold, so that a full
    // lane gets batches.
    long worth = Math.max(1, Math.min(ahead, lane.messageCount + free) / (hungry ? 16 : 4));
    // One lane may take what the others leave of the read-ahead: brokers deliver lanes in batches.
    long wanted =
        Math.max(hungry ? ahead : ahead - unfinished, readAhead - heldMessages.unfinishedCount());
    long room = 0;
    if (totalRoom > 0 && Math.min(free, wanted) >= worth) {
      room = Math.min(wanted, atOnce);
    } else if (totalRoom > 0 && needsOneMore(lane, calls + waiting)) {
      room = 1;
    }
    pausedLaneRanEmpty |= lane.roomForMessages == 0 && room > 0 && unfinished == 0;
    lane.roomForMessages = (int) Math.min(room, totalRoom);
    lane.wasFull |= room == 0 && (totalRoom == 0 || free < worth);
    if (room == 0) {
      lane.wasPaused = true;
      messagesUntilRoom += working ? (int) Math.max(1, worth - Math.min(free, wanted)) : 0;
    }
  }

  /**
   * Where a share is too small for the handlers, a lane may exceed it by messages that run at once.
   */
  private boolean needsOneMore(LaneMessages lane, int keys) {
    return lane.messageCount == 0 || (lane.messageCount <= keys && lane.messageCount < concurrency);
  }

  /** How many more messages this lane may take. */
  @Override
  public int applyAsInt(int lane) {
    LaneMessages known = heldMessages.findLane(lane);
    return known == null || known.largestRecentBytes == 0
        ? laneWithoutArrivals.roomForMessages
        : known.roomForMessages;
  }

  /** Whether no lane has room, of those that have delivered and of this many assigned ones. */
  public boolean areAllPaused(int assigned) {
    return totalRoom == 0
        || (lanesWithRoom == 0
            && heldMessages.messageCount() > 0
            && heldMessages.allLanes().size() >= assigned);
  }

  /** Whether a lane is paused while its handlers work, so that it will soon have room. */
  public boolean hasBusyPausedLane() {
    return messagesUntilRoom > 0;
  }

  /** Whether the handlers of a paused lane have finished everything before it was resumed. */
  public boolean hasPausedLaneRunEmpty() {
    return pausedLaneRanEmpty;
  }

  /** About how many messages must be finished before paused lanes have room; at least 1. */
  public int messagesUntilRoom() {
    return Math.max(1, Math.min(messagesUntilRoom, readAhead / 4));
  }

  /** Whether a lane has had room all the time since this was last asked about it. */
  public boolean takeStayedUnpaused(int lane) {
    LaneMessages known = heldMessages.findLane(lane);
    if (known == null) {
      return true;
    }
    boolean paused = known.wasPaused;
    known.wasPaused = known.roomForMessages == 0;
    return !paused;
  }
}
