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
  private static final int MAX_POLL = 500;

  /** What all lanes together read ahead while handlers have work; more would only cost memory. */
  private static final int READ_AHEAD = 1_000;

  /** The least that one lane reads ahead, however many there are. */
  private static final int LEAST_READ_AHEAD = 16;

  private final HeldMessages held;
  private final int maxMessages;

  private final int concurrency;
  private final int readAhead;
  private final MemoryShares messages;

  /** All lanes as one, for a transport that cannot pause a lane alone. */
  private final LaneMessages whole = new LaneMessages(0);

  /** Stands for every lane by which nothing has arrived yet. */
  private final LaneMessages fresh = new LaneMessages(0);

  private long maxBytes;

  /** The limit of all lanes together, which is above {@link #maxBytes} after that has fallen. */
  private long totalBytes;

  private MemoryShares bytes;
  private int busyLanes;
  private int running;
  private int total;
  private int openLanes;
  private int untilRoom;
  private boolean ranDry;
  private boolean searching;

  /**
   * Creates the flow control of one subscription.
   *
   * @param batch the most messages of one call of the handler
   */
  public LaneRooms(HeldMessages held, int maxMessages, long maxBytes, int concurrency, int batch) {
    this.held = held;
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
    this.totalBytes = maxBytes;
    this.concurrency = concurrency;
    this.readAhead = (int) Math.min(maxMessages, Math.max(READ_AHEAD, 2L * concurrency * batch));
    this.messages = new MemoryShares(maxMessages);
    this.bytes = new MemoryShares(maxBytes);
  }

  /**
   * Changes the limit of bytes, from the next update on. What stalled lanes hold beyond a lower
   * limit cannot be taken back, and must not cost the other lanes their reserves.
   */
  public void limitBytes(long most) {
    totalBytes = Math.max(most, Math.min(totalBytes, held.bytes() + most / 2));
    if (most != maxBytes) {
      maxBytes = most;
      bytes = new MemoryShares(most);
    }
  }

  /** Sets whether lanes read as far as they may, because an open circuit needs a good message. */
  public void search(boolean on) {
    searching = on;
  }

  /**
   * Decides for the next poll, and returns how many messages it may return in all.
   *
   * @param lanes the lanes of the topic; 0 if they cannot be paused alone
   */
  public int update(int lanes) {
    openLanes = 0;
    untilRoom = 0;
    ranDry = false;
    if (lanes > 0) {
      updateEach(Math.max(lanes, held.all().size()));
    } else {
      updateAsOne();
    }
    return Math.min(total, MAX_POLL);
  }

  private void updateEach(int lanes) {
    messages.reset(lanes);
    bytes.reset(lanes);
    busyLanes = 0;
    running = 0;
    long most = 0;
    for (LaneMessages lane : held.all()) {
      messages.add(lane.messages);
      bytes.add(lane.bytes);
      running += lane.running();
      busyLanes += lane.running() + lane.waitingKeys() > 0 ? 1 : 0;
      most = Math.max(most, lane.bytes);
    }
    // A lane that has overshot by a poll of very large messages does not stop the others.
    total = left(held.bytes() - (lanes == 1 ? 0 : Math.max(0, most - maxBytes / 2)));
    for (LaneMessages lane : held.all()) {
      decide(lane, lane.running(), lane.waitingKeys());
      openLanes += lane.room > 0 ? 1 : 0;
    }
    decide(fresh, 0, 0);
    if (openLanes == 0 && held.all().size() == lanes) {
      total = 0;
    }
  }

  private void updateAsOne() {
    messages.reset(1);
    bytes.reset(1);
    busyLanes = 1;
    running = 0;
    int waiting = 0;
    for (LaneMessages lane : held.all()) {
      running += lane.running();
      waiting += lane.waitingKeys();
    }
    whole.full = false;
    whole.messages = held.messages();
    whole.bytes = held.bytes();
    total = left(held.bytes());
    decide(whole, running, waiting);
    total = whole.room;
    fresh.room = total;
    openLanes = total > 0 ? held.all().size() : 0;
    for (LaneMessages lane : held.all()) {
      lane.room = total;
      lane.full |= whole.full;
      lane.wasPaused |= total == 0;
    }
  }

  /** How many messages fit into the limits of the whole consumer. */
  public int left() {
    return Math.min(MAX_POLL, left(held.bytes()));
  }

  private int left(long usedBytes) {
    if (held.messages() > 0 && usedBytes >= totalBytes) {
      return 0;
    }
    long byBytes = Math.max(1, (totalBytes - usedBytes) / held.largest());
    return (int) Math.max(0, Math.min(maxMessages - held.messages(), byBytes));
  }

  private void decide(LaneMessages lane, int calls, int waiting) {
    int unfinished = lane.messages - lane.unsaved;
    boolean working = calls + waiting > 0;
    int sharers = busyLanes + (working ? 0 : 1);
    int ahead = Math.min(readAhead, Math.max(LEAST_READ_AHEAD, readAhead / Math.max(1, sharers)));
    boolean hungry =
        (lane.commonKey == null || !working)
            && (searching
                || (2L * waiting * sharers < concurrency
                    && (running < concurrency || (long) calls * sharers < concurrency)));
    long size = lane.largest > 0 ? lane.largest : held.largest();
    long atOnce = Math.min(messages.freeAtOnce(lane.messages), bytes.freeAtOnce(lane.bytes) / size);
    long free =
        atOnce == 0 ? 0 : Math.min(messages.free(lane.messages), bytes.free(lane.bytes) / size);
    // A lane resumes only when it has room for a good part of what it may hold, so that a full
    // lane gets batches.
    long worth = Math.max(1, Math.min(ahead, lane.messages + free) / (hungry ? 16 : 4));
    // One lane may take what the others leave of the read-ahead: brokers deliver lanes in batches.
    long wanted = Math.max(hungry ? ahead : ahead - unfinished, readAhead - held.unfinished());
    long room = 0;
    if (total > 0 && Math.min(free, wanted) >= worth) {
      room = Math.min(wanted, atOnce);
    } else if (total > 0 && needsOneMore(lane, calls + waiting)) {
      room = 1;
    }
    ranDry |= lane.room == 0 && room > 0 && unfinished == 0;
    lane.room = (int) Math.min(room, total);
    lane.full |= room == 0 && (total == 0 || free < worth);
    if (room == 0) {
      lane.wasPaused = true;
      untilRoom += working ? (int) Math.max(1, worth - Math.min(free, wanted)) : 0;
    }
  }

  /**
   * Where a share is too small for the handlers, a lane may exceed it by messages that run at once.
   */
  private boolean needsOneMore(LaneMessages lane, int keys) {
    return lane.messages == 0 || (lane.messages <= keys && lane.messages < concurrency);
  }

  /** How many more messages this lane may take. */
  @Override
  public int applyAsInt(int lane) {
    LaneMessages known = held.find(lane);
    return known == null || known.largest == 0 ? fresh.room : known.room;
  }

  /** Whether no lane has room, of those that have delivered and of this many assigned ones. */
  public boolean areAllPaused(int assigned) {
    return total == 0 || (openLanes == 0 && held.messages() > 0 && held.all().size() >= assigned);
  }

  /** Whether a lane is paused while its handlers work, so that it will soon have room. */
  public boolean anyCatchesUp() {
    return untilRoom > 0;
  }

  /** Whether the handlers of a paused lane have finished everything before it was resumed. */
  public boolean ranDry() {
    return ranDry;
  }

  /** About how many messages must be finished before paused lanes have room; at least 1. */
  public int untilRoom() {
    return Math.max(1, Math.min(untilRoom, readAhead / 4));
  }

  /** Whether a lane has had room all the time since this was last asked about it. */
  public boolean takeUnpaused(int lane) {
    LaneMessages known = held.find(lane);
    if (known == null) {
      return true;
    }
    boolean paused = known.wasPaused;
    known.wasPaused = known.room == 0;
    return !paused;
  }
}
