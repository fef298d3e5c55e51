// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a lane during one assignment. A new assignment of the same lane is a new object,
 * so that messages of an earlier one are never taken for current.
 */
public final class LaneMessages {
  /** A message is overtaken once this many later ones were acknowledged before it. */
  private static final int OVERTAKEN_BY = 100;

  public final int lane;

  /** The consumer's group, for the log. */
  final String group;

  /**
   * The key of the one queue that all messages of the lane share; null unless the lane is ordered
   * as a whole.
   */
  final @Nullable String commonKey;

  /**
   * How many messages have arrived and are not acknowledged. Like {@code bytes}, it is confined to
   * the polling thread.
   */
  public int messages;

  long bytes;

  /** How many held messages are finished, and wait for the gap store. */
  int unsaved;

  private @Nullable InFlightMessage oldest;
  private @Nullable InFlightMessage newest;
  private long taken;

  /** Collects messages without a key for a batch; guarded by the scheduler's lock. */
  public @Nullable KeyQueue gathering;

  /** The queues that wait for a handler; guarded by the lock of {@code ReadyKeys}. */
  public final Deque<KeyQueue> ready = new ArrayDeque<>();

  /** The waiting queues of keys whose last call failed; guarded like {@link #ready}. */
  public final Deque<KeyQueue> readyAfterFailure = new ArrayDeque<>(1);

  /** How many queues are {@link #ready}. */
  public final AtomicInteger readyKeys = new AtomicInteger();

  /** How many keys of the lane {@linkplain KeyQueue#catchUp catch up}. */
  final AtomicInteger catchingUp = new AtomicInteger();

  /**
   * How often keys that catch up have gone first since another key ran; guarded like {@link
   * #ready}.
   */
  int firstInARow;

  /** How many queues wait at the gate, without those of failing keys. */
  public final AtomicInteger gatedKeys = new AtomicInteger();

  /** The size of the lane's largest recent message; 0 before the first one. */
  int largest;

  /**
   * How many more messages the lane may take; set by {@link LaneRooms}, as are the next two fields.
   */
  int room;

  /**
   * Whether the lane's share of the memory was used up at some time since the last check of health.
   */
  public boolean full;

  /** Whether the lane had no room at some time since this flag was last reset. */
  boolean wasPaused;

  /** How many messages had arrived before the last seal of a growth; 0 without one. */
  private volatile long sealedAfter;

  private volatile boolean open = true;
  private final AtomicInteger running = new AtomicInteger();

  /**
   * The lane of which this is a {@link #part}, and which counts its running messages too; null if
   * this is a whole lane.
   */
  private final @Nullable LaneMessages whole;

  /** A lane that no log line names, and that is ordered by key. */
  public LaneMessages(int lane) {
    this(lane, "", false);
  }

  /**
   * Creates a lane without messages.
   *
   * @param ordered whether its messages are handled one after another, whatever their keys
   */
  public LaneMessages(int lane, String group, boolean ordered) {
    this(lane, group, ordered, null);
  }

  private LaneMessages(int lane, String group, boolean ordered, @Nullable LaneMessages whole) {
    this.commonKey = ordered ? "lane " + lane : null;
    this.lane = lane;
    this.group = group;
    this.whole = whole;
  }

  /** A part of this lane that can be closed alone: one leased key of the retry store. */
  public LaneMessages part() {
    return new LaneMessages(lane, group, false, this);
  }

  /** Adds a message. As all methods about order, it is confined to the polling thread. */
  void add(InFlightMessage inFlight) {
    InFlightMessage before = newest;
    inFlight.number = ++taken;
    inFlight.listed = true;
    inFlight.previous = before;
    if (before == null) {
      oldest = inFlight;
    } else {
      before.next = inFlight;
    }
    newest = inFlight;
  }

  /** Removes a message; does nothing if it was removed before. */
  void remove(InFlightMessage inFlight) {
    if (!inFlight.listed) {
      return;
    }
    inFlight.listed = false;
    InFlightMessage before = inFlight.previous;
    InFlightMessage after = inFlight.next;
    if (before == null) {
      oldest = after;
    } else {
      before.next = after;
    }
    if (after == null) {
      newest = before;
    } else {
      after.previous = before;
    }
    inFlight.previous = null;
    inFlight.next = null;
  }

  /** The oldest message that is not acknowledged. */
  public @Nullable InFlightMessage oldest() {
    return oldest;
  }

  /** How many messages arrived after this one. */
  public long takenAfter(InFlightMessage inFlight) {
    return taken - inFlight.number;
  }

  /**
   * Whether many later messages were acknowledged before this one. Any thread may ask, and may get
   * an answer that is slightly out of date.
   */
  boolean hasOvertaken(InFlightMessage inFlight) {
    return taken - messages - inFlight.number >= OVERTAKEN_BY;
  }

  /** Starts work on a message; false if the lane is no longer assigned. */
  public boolean begin() {
    count(1);
    if (open) {
      return true;
    }
    count(-1);
    return false;
  }

  /** Prolongs work that has begun until one more {@link #end}, also if the lane is closed. */
  void retain() {
    count(1);
  }

  private void count(int change) {
    if (whole != null) {
      whole.running.addAndGet(change);
    }
    running.addAndGet(change);
  }

  /** Ends work on a message, after its result was passed to the polling thread. */
  public void end() {
    count(-1);
  }

  /** A seal has arrived: new lanes wait until all messages before it are acknowledged. */
  public void sealed() {
    sealedAfter = taken;
  }

  /** Whether this message came before a seal. */
  public boolean holdsUpNewLanes(InFlightMessage inFlight) {
    return sealedAfter > 0 && inFlight.number <= sealedAfter;
  }

  /** Starts no more messages. */
  public void close() {
    open = false;
  }

  public boolean isOpen() {
    return open;
  }

  public int running() {
    return running.get();
  }

  /**
   * How many of its keys wait for a handler or at the gate. Failing keys are no work that others
   * should wait behind, and are not counted.
   */
  public int waitingKeys() {
    return readyKeys.get() + gatedKeys.get();
  }

  /** How many messages have arrived. */
  public long arrivals() {
    return taken;
  }

  /** How many messages of these lanes are being worked on. */
  public static int running(Collection<LaneMessages> lanes) {
    return lanes.stream().mapToInt(lane -> lane.running()).sum();
  }
}
