// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import java.util.function.IntSupplier;
import java.util.function.IntUnaryOperator;

/**
 * Flow control: decides before each poll how many more messages each lane may take. A lane reads a
 * little ahead of its handlers. It reads further only while its keys cannot keep its share of the
 * handlers busy, as behind a run of one key, a failing key or an open circuit, and never beyond its
 * {@linkplain LaneMemoryQuotas share of the memory}. It reads what handler threads write, so a
 * count may be slightly out of date. No threads and no clock; confined to the polling thread.
 */
public final class LaneFlowController implements IntUnaryOperator {
  /** The most messages of one poll. */
  private static final int MAX_POLL_MESSAGES = 500;

  /** What all lanes together read ahead while handlers have work; more would only cost memory. */
  private static final int READ_AHEAD_MESSAGES = 1_000;

  /** The least that one lane reads ahead, however many there are. */
  private static final int MIN_READ_AHEAD_PER_LANE = 16;

  private final ConsumerMessageBuffer bufferedMessages;
  private final int maxMessages;

  private final IntSupplier concurrency;
  private final int maxBatchSize;
  private final LaneMemoryQuotas messageQuotas;

  /** All lanes as one, for a transport that cannot pause a lane alone. */
  private final AssignedLaneState allLanesCombined = new AssignedLaneState(0);

  /** A placeholder whose capacity applies to every lane from which no message has arrived yet. */
  private final AssignedLaneState laneWithoutArrivals = new AssignedLaneState(0);

  private int readAheadMessages;
  private long maxBytes;

  /** The limit of all lanes together, which is above {@link #maxBytes} after that has fallen. */
  private long effectiveMaxBytes;

  private LaneMemoryQuotas byteQuotas;
  private int busyLaneCount;
  private int runningCalls;
  private int totalFreeMessageSlots;
  private int lanesWithRoom;
  private int messagesToFinishBeforeResume;
  private boolean pausedLaneRanEmpty;
  private boolean readsAheadForCircuitProbe;

  /**
   * Creates the flow control of one subscription.
   *
   * @param maxBatchSize the most messages of one call of the handler
   */
  public LaneFlowController(
      ConsumerMessageBuffer bufferedMessages,
      int maxMessages,
      long maxBytes,
      IntSupplier concurrency,
      int maxBatchSize) {
    this.bufferedMessages = bufferedMessages;
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
    this.effectiveMaxBytes = maxBytes;
    this.concurrency = concurrency;
    this.maxBatchSize = maxBatchSize;
    this.messageQuotas = new LaneMemoryQuotas(maxMessages);
    this.byteQuotas = new LaneMemoryQuotas(maxBytes);
  }

  /**
   * Changes the limit of bytes, from the next update on. What stalled lanes hold beyond a lower
   * limit cannot be taken back, and must not cost the other lanes their reserves.
   */
  public void limitBytes(long newMaxBytes) {
    effectiveMaxBytes =
        Math.max(
            newMaxBytes, Math.min(effectiveMaxBytes, bufferedMessages.bytes() + newMaxBytes / 2));
    if (newMaxBytes != maxBytes) {
      maxBytes = newMaxBytes;
      byteQuotas = new LaneMemoryQuotas(newMaxBytes);
    }
  }

  /** Sets whether lanes read as far as they may, because an open circuit needs a good message. */
  public void setReadAheadForProbe(boolean enabled) {
    readsAheadForCircuitProbe = enabled;
  }

  /**
   * Decides for the next poll, and returns how many messages it may return in all.
   *
   * @param topicLaneCount the lanes of the topic; 0 if they cannot be paused alone
   */
  public int recomputePollCapacity(int topicLaneCount) {
    readAheadMessages =
        (int)
            Math.min(
                maxMessages,
                Math.max(READ_AHEAD_MESSAGES, 2L * concurrency.getAsInt() * maxBatchSize));
    lanesWithRoom = 0;
    messagesToFinishBeforeResume = 0;
    pausedLaneRanEmpty = false;
    if (topicLaneCount > 0) {
      recomputePerLane(Math.max(topicLaneCount, bufferedMessages.allLanes().size()));
    } else {
      recomputeForCombinedLanes();
    }
    return Math.min(totalFreeMessageSlots, MAX_POLL_MESSAGES);
  }

  private void recomputePerLane(int laneCount) {
    messageQuotas.reset(laneCount);
    byteQuotas.reset(laneCount);
    busyLaneCount = 0;
    runningCalls = 0;
    long most = 0;
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      messageQuotas.addLaneUsage(lane.messageCount);
      byteQuotas.addLaneUsage(lane.bytes);
      runningCalls += lane.runningCount();
      busyLaneCount += lane.runningCount() + lane.waitingKeyCount() > 0 ? 1 : 0;
      most = Math.max(most, lane.bytes);
    }
    // A lane that has overshot by a poll of very large messages does not stop the others.
    totalFreeMessageSlots =
        remainingCapacity(
            bufferedMessages.bytes() - (laneCount == 1 ? 0 : Math.max(0, most - maxBytes / 2)));
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      updateLaneCapacity(lane, lane.runningCount(), lane.waitingKeyCount());
      lanesWithRoom += lane.roomForMessages > 0 ? 1 : 0;
    }
    updateLaneCapacity(laneWithoutArrivals, 0, 0);
    if (lanesWithRoom == 0 && bufferedMessages.allLanes().size() == laneCount) {
      totalFreeMessageSlots = 0;
    }
  }

  private void recomputeForCombinedLanes() {
    messageQuotas.reset(1);
    byteQuotas.reset(1);
    busyLaneCount = 1;
    runningCalls = 0;
    int waiting = 0;
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      runningCalls += lane.runningCount();
      waiting += lane.waitingKeyCount();
    }
    allLanesCombined.wasFullSinceHealthCheck = false;
    allLanesCombined.messageCount = bufferedMessages.messageCount();
    allLanesCombined.bytes = bufferedMessages.bytes();
    totalFreeMessageSlots = remainingCapacity(bufferedMessages.bytes());
    updateLaneCapacity(allLanesCombined, runningCalls, waiting);
    totalFreeMessageSlots = allLanesCombined.roomForMessages;
    laneWithoutArrivals.roomForMessages = totalFreeMessageSlots;
    lanesWithRoom = totalFreeMessageSlots > 0 ? bufferedMessages.allLanes().size() : 0;
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      lane.roomForMessages = totalFreeMessageSlots;
      lane.wasFullSinceHealthCheck |= allLanesCombined.wasFullSinceHealthCheck;
      lane.wasPaused |= totalFreeMessageSlots == 0;
    }
  }

  /** How many messages fit into the limits of the whole consumer. */
  public int remainingCapacity() {
    return Math.min(MAX_POLL_MESSAGES, remainingCapacity(bufferedMessages.bytes()));
  }

  private int remainingCapacity(long usedBytes) {
    if (bufferedMessages.messageCount() > 0 && usedBytes >= effectiveMaxBytes) {
      return 0;
    }
    long byBytes =
        Math.max(1, (effectiveMaxBytes - usedBytes) / bufferedMessages.largestRecentMessageBytes());
    return (int) Math.max(0, Math.min(maxMessages - bufferedMessages.messageCount(), byBytes));
  }

  private void updateLaneCapacity(
      AssignedLaneState lane, int runningCallCount, int waitingKeyCount) {
    int unfinished = lane.messageCount - lane.awaitingGapStoreCount;
    boolean working = runningCallCount + waitingKeyCount > 0;
    int sharers = busyLaneCount + (working ? 0 : 1);
    int ahead =
        Math.min(
            readAheadMessages,
            Math.max(MIN_READ_AHEAD_PER_LANE, readAheadMessages / Math.max(1, sharers)));
    boolean hungry =
        (lane.laneWideQueueKey == null || !working)
            && (readsAheadForCircuitProbe
                || (2L * waitingKeyCount * sharers < concurrency.getAsInt()
                    && (runningCalls < concurrency.getAsInt()
                        || (long) runningCallCount * sharers < concurrency.getAsInt())));
    long size =
        lane.largestRecentMessageBytes > 0
            ? lane.largestRecentMessageBytes
            : bufferedMessages.largestRecentMessageBytes();
    long atOnce =
        Math.min(
            messageQuotas.availableInOnePoll(lane.messageCount),
            byteQuotas.availableInOnePoll(lane.bytes) / size);
    long free =
        atOnce == 0
            ? 0
            : Math.min(
                messageQuotas.totalAvailableToLane(lane.messageCount),
                byteQuotas.totalAvailableToLane(lane.bytes) / size);
    // A lane resumes only when it has room for a good part of what it may hold, so that a full
    // lane gets batches.
    long worth = Math.max(1, Math.min(ahead, lane.messageCount + free) / (hungry ? 16 : 4));
    // One lane may take what the others leave of the read-ahead: brokers deliver lanes in batches.
    long wanted =
        Math.max(
            hungry ? ahead : ahead - unfinished,
            readAheadMessages - bufferedMessages.unfinishedCount());
    long room = 0;
    if (totalFreeMessageSlots > 0 && Math.min(free, wanted) >= worth) {
      room = Math.min(wanted, atOnce);
    } else if (totalFreeMessageSlots > 0
        && mayExceedQuotaByOne(lane, runningCallCount + waitingKeyCount)) {
      room = 1;
    }
    pausedLaneRanEmpty |= lane.roomForMessages == 0 && room > 0 && unfinished == 0;
    lane.roomForMessages = (int) Math.min(room, totalFreeMessageSlots);
    lane.wasFullSinceHealthCheck |= room == 0 && (totalFreeMessageSlots == 0 || free < worth);
    if (room == 0) {
      lane.wasPaused = true;
      messagesToFinishBeforeResume +=
          working ? (int) Math.max(1, worth - Math.min(free, wanted)) : 0;
    }
  }

  /**
   * Whether a lane may take one message beyond its share of the memory. It may if none of its
   * messages waits behind another and it has fewer than there are handlers, so that a small share
   * leaves no handler idle.
   */
  private boolean mayExceedQuotaByOne(AssignedLaneState lane, int activeKeyCount) {
    return lane.messageCount == 0
        || (lane.messageCount <= activeKeyCount && lane.messageCount < concurrency.getAsInt());
  }

  /** How many more messages this lane may take. */
  @Override
  public int applyAsInt(int lane) {
    AssignedLaneState known = bufferedMessages.findLane(lane);
    return known == null || known.largestRecentMessageBytes == 0
        ? laneWithoutArrivals.roomForMessages
        : known.roomForMessages;
  }

  /** Whether no lane has room, of those that have delivered and of this many assigned ones. */
  public boolean areAllPaused(int assignedLaneCount) {
    return totalFreeMessageSlots == 0
        || (lanesWithRoom == 0
            && bufferedMessages.messageCount() > 0
            && bufferedMessages.allLanes().size() >= assignedLaneCount);
  }

  /** Whether a lane is paused while its handlers work, so that it will soon have room. */
  public boolean hasBusyPausedLane() {
    return messagesToFinishBeforeResume > 0;
  }

  /** Whether the handlers of a paused lane have finished everything before it was resumed. */
  public boolean hasPausedLaneRunEmpty() {
    return pausedLaneRanEmpty;
  }

  /** About how many messages must be finished before paused lanes have room; at least 1. */
  public int messagesToFinishBeforeResume() {
    return Math.max(1, Math.min(messagesToFinishBeforeResume, readAheadMessages / 4));
  }

  /** Whether a lane has had room all the time since this was last asked about it. */
  public boolean getAndResetStayedUnpaused(int lane) {
    AssignedLaneState known = bufferedMessages.findLane(lane);
    if (known == null) {
      return true;
    }
    boolean paused = known.wasPaused;
    known.wasPaused = known.roomForMessages == 0;
    return !paused;
  }
}
