// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a lane during one assignment. A new assignment of the same lane is a new object,
 * so that messages of an earlier one are never taken for current.
 */
public final class AssignedLaneState {
  /** A message is overtaken once this many later ones were acknowledged before it. */
  private static final int OVERTAKEN_THRESHOLD_MESSAGES = 100;

  public final int lane;

  /** The consumer's group, for the log. */
  final String group;

  /**
   * The key of the one queue that all messages of the lane share; null unless the lane is ordered
   * as a whole.
   */
  public final @Nullable String laneWideQueueKey;

  /**
   * How many messages have arrived and are not acknowledged. Like {@code bytes}, it is confined to
   * the polling thread.
   */
  public int messageCount;

  public long bytes;

  /** How many held messages are finished, and wait for the gap store. */
  public int awaitingGapStoreCount;

  private @Nullable InFlightMessage oldest;
  private @Nullable InFlightMessage newest;
  private long arrivalCount;

  /** Collects messages without a key for a batch; guarded by the scheduler's lock. */
  public @Nullable KeyQueue unkeyedBatchQueue;

  /** The queues that wait for a handler; guarded by the lock of {@code ReadyKeyDispatcher}. */
  public final Deque<KeyQueue> readyQueues = new ArrayDeque<>();

  /** The waiting queues of keys whose last call failed; guarded like {@link #readyQueues}. */
  public final Deque<KeyQueue> readyFailingQueues = new ArrayDeque<>(1);

  /** How many queues are {@link #readyQueues}. */
  public final AtomicInteger readyQueueCount = new AtomicInteger();

  /**
   * How many keys of the lane are {@linkplain KeyQueue#beginPriority scheduled ahead of the others}
   * because they have fallen behind.
   */
  final AtomicInteger prioritizedKeyCount = new AtomicInteger();

  /**
   * How often prioritized keys have gone first since another key ran; guarded like {@link
   * #readyQueues}.
   */
  int consecutivePrioritizedRuns;

  /**
   * How many key queues wait for permission to call the handler, as during a pause or under a rate
   * limit. Those of failing keys are not counted.
   */
  public final AtomicInteger keysAwaitingAdmission = new AtomicInteger();

  /** The size of the lane's largest recent message; 0 before the first one. */
  public int largestRecentMessageBytes;

  /**
   * How many more messages the lane may take; set by {@code LaneFlowController}, as are the next
   * two fields.
   */
  public int roomForMessages;

  /**
   * Whether the lane's share of the memory was used up at some time since the last check of health.
   */
  public boolean wasFullSinceHealthCheck;

  /**
   * When a check last found that the lane's held messages keep further ones from arriving, by the
   * consumer's clock in nanoseconds; null if none has.
   */
  public volatile @Nullable Long lastCongestedNanos;

  /** Whether the lane had no room at some time since this flag was last reset. */
  public boolean wasPaused;

  /**
   * How many messages had arrived before the last seal, the record that marks where keys move from
   * this lane to newly added ones; 0 without a seal.
   */
  private volatile long arrivalsBeforeSeal;

  private volatile boolean acceptsWork = true;
  private final AtomicInteger runningCount = new AtomicInteger();

  /**
   * The lane of which this is a {@link #createSubLaneForLease}, and which counts its running
   * messages too; null if this is a whole lane.
   */
  private final @Nullable AssignedLaneState enclosingLane;

  /** Creates a lane that is ordered by key, and has no group name for the log. */
  public AssignedLaneState(int lane) {
    this(lane, "", false);
  }

  /**
   * Creates a lane without messages.
   *
   * @param orderPerLane whether its messages are handled one after another, whatever their keys
   */
  public AssignedLaneState(int lane, String group, boolean orderPerLane) {
    this(lane, group, orderPerLane, null);
  }

  private AssignedLaneState(
      int lane, String group, boolean orderPerLane, @Nullable AssignedLaneState enclosingLane) {
    this.laneWideQueueKey = orderPerLane ? "lane " + lane : null;
    this.lane = lane;
    this.group = group;
    this.enclosingLane = enclosingLane;
  }

  /** A part of this lane that can be closed alone: one leased key of the retry store. */
  public AssignedLaneState createSubLaneForLease() {
    return new AssignedLaneState(lane, group, false, this);
  }

  /** Adds a message. As all methods about order, it is confined to the polling thread. */
  void add(InFlightMessage inFlight) {
    InFlightMessage before = newest;
    inFlight.arrivalNumber = ++arrivalCount;
    inFlight.linkedInLane = true;
    inFlight.previousInLane = before;
    if (before == null) {
      oldest = inFlight;
    } else {
      before.nextInLane = inFlight;
    }
    newest = inFlight;
  }

  /** Removes a message; does nothing if it was removed before. */
  void remove(InFlightMessage inFlight) {
    if (!inFlight.linkedInLane) {
      return;
    }
    inFlight.linkedInLane = false;
    InFlightMessage before = inFlight.previousInLane;
    InFlightMessage after = inFlight.nextInLane;
    if (before == null) {
      oldest = after;
    } else {
      before.nextInLane = after;
    }
    if (after == null) {
      newest = before;
    } else {
      after.previousInLane = before;
    }
    inFlight.previousInLane = null;
    inFlight.nextInLane = null;
  }

  /** The oldest message that is not acknowledged. */
  public @Nullable InFlightMessage oldest() {
    return oldest;
  }

  /** Whether a message with this order key is not acknowledged. */
  public boolean hasMessageOfKey(String orderKey) {
    for (InFlightMessage held = oldest; held != null; held = held.nextInLane) {
      if (orderKey.equals(held.delivery.orderKey())) {
        return true;
      }
    }
    return false;
  }

  /** How many messages arrived after this one. */
  public long arrivalsAfter(InFlightMessage inFlight) {
    return arrivalCount - inFlight.arrivalNumber;
  }

  /**
   * Whether many later messages were acknowledged before this one. Any thread may ask, and may get
   * an answer that is slightly out of date.
   */
  boolean hasOvertaken(InFlightMessage inFlight) {
    return arrivalCount - messageCount - inFlight.arrivalNumber >= OVERTAKEN_THRESHOLD_MESSAGES;
  }

  /** Starts work on a message; false if the lane is no longer assigned. */
  public boolean tryBeginWork() {
    addToRunningCount(1);
    if (acceptsWork) {
      return true;
    }
    addToRunningCount(-1);
    return false;
  }

  /** Prolongs work that has begun until one more {@link #endWork}, also if the lane is closed. */
  void beginWorkEvenIfClosed() {
    addToRunningCount(1);
  }

  private void addToRunningCount(int change) {
    if (enclosingLane != null) {
      enclosingLane.runningCount.addAndGet(change);
    }
    runningCount.addAndGet(change);
  }

  /** Ends work on a message, after its result was passed to the polling thread. */
  public void endWork() {
    addToRunningCount(-1);
  }

  /**
   * Records the arrival of a seal, which marks where keys move from this lane to newly added ones.
   * Those lanes wait until all messages before the seal are acknowledged.
   */
  public void onSealArrived() {
    arrivalsBeforeSeal = arrivalCount;
  }

  /**
   * Whether newly added lanes wait for this message, because it arrived before the seal record that
   * marks where keys move to them.
   */
  public boolean delaysNewLanes(InFlightMessage inFlight) {
    return arrivalsBeforeSeal > 0 && inFlight.arrivalNumber <= arrivalsBeforeSeal;
  }

  /** Closes this assignment of the lane, so that no more of its messages are started. */
  public void close() {
    acceptsWork = false;
  }

  public boolean isOpen() {
    return acceptsWork;
  }

  public int runningCount() {
    return runningCount.get();
  }

  /**
   * How many keys of the lane wait for a handler or for admission. Failing keys are not counted,
   * since other keys should not wait behind them.
   */
  public int waitingKeyCount() {
    return readyQueueCount.get() + keysAwaitingAdmission.get();
  }

  /** How many messages have arrived. */
  public long arrivalCount() {
    return arrivalCount;
  }

  /** How many messages of these lanes are being worked on. */
  public static int runningCount(Collection<AssignedLaneState> lanes) {
    return lanes.stream().mapToInt(lane -> lane.runningCount()).sum();
  }
}
