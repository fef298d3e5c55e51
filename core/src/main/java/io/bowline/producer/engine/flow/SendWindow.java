// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import io.bowline.engine.MemoryBudget;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Limits the sends without an outcome, by messages and by bytes of bodies. The last sixteenth is a
 * reserve for lanes that hold little. The first topic in it gets at most half of what is left, the
 * second a third, and so on: so even dozens of topics that get no confirms leave room for others.
 *
 * <p>Both counts are one {@link PackedMessageLoad}, so that entering and leaving need no lock while
 * there is room. Different threads enter and leave: each side has its own counter, and a thread
 * that finds no room subtracts what has left. Thread-safe.
 */
public final class SendWindow {
  /** The reserve is the window divided by this number. */
  private static final int RESERVE_DIVISOR = 16;

  /** How often a waiting thread checks for room: every millisecond. */
  private static final long ROOM_CHECK_INTERVAL_NANOS = 1_000_000;

  private static final long CLOSED_BIT = Long.MIN_VALUE;

  /** The limit of bytes is asked for again when this many more have entered, or none fit. */
  private static final int LIMIT_REFRESH_BYTES = 256 << 10;

  private final int maxMessages;
  private final LongSupplier maxBytesSupplier;
  private volatile long maxBytes;

  /** The limit with the reserve, which is above {@link #maxBytes} after that has fallen. */
  private volatile long effectiveMaxBytes;

  private final int messagesOutsideReserve;

  private final int wakeThresholdMessages;

  /** Indexes into {@link #counts}, in separate cache lines. */
  private static final int ENTERED_LOAD_INDEX = 16;

  private static final int RELEASED_LOAD_INDEX = 32;
  private static final int WAITING_THREADS_INDEX = 48;

  /**
   * Three counts: the {@link PackedMessageLoad} that has entered, whose sign says whether the
   * window is closed; the part of it that has left; and the number of waiting threads.
   */
  private final AtomicLongArray counts = new AtomicLongArray(64);

  /** How many topics hold a part of the reserve. */
  private final AtomicInteger topicCountInReserve = new AtomicInteger();

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition roomOrClosed = lock.newCondition();

  /** The result of asking for room. */
  public enum EntryResult {
    ENTERED,
    /**
     * The message was admitted to the part of the window that is reserved for lanes with few sends.
     */
    RESERVED,
    /** Only the reserve has room, and not for this lane. */
    SHARE_FULL,
    FULL,
    CLOSED;

    public boolean hasEntered() {
      return this == ENTERED || this == RESERVED;
    }

    boolean isFull() {
      return this == SHARE_FULL || this == FULL;
    }
  }

  /** A send as the window sees it: its size, and the lane that it counts against. */
  public interface SizedSend {
    LaneWindowUsage laneWindowUsage();

    /** The bytes of the message's body. */
    int size();
  }

  /**
   * Creates an empty window.
   *
   * @param maxBytes may change; what has entered stays
   */
  public SendWindow(int maxMessages, LongSupplier maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytesSupplier = maxBytes;
    this.maxBytes = maxBytes.getAsLong();
    this.effectiveMaxBytes = this.maxBytes;
    messagesOutsideReserve = maxMessages - maxMessages / RESERVE_DIVISOR;
    wakeThresholdMessages = messagesOutsideReserve - Math.max(1, messagesOutsideReserve / 8);
  }

  /** The current limit of bytes. */
  public long maxBytes() {
    return maxBytes;
  }

  /**
   * Reads the window's current limit of bytes. A lower limit takes full effect only as sends end,
   * so that stalled topics do not use up the room that is reserved for the others.
   */
  private void refreshByteLimit() {
    long most = maxBytesSupplier.getAsLong();
    long before = effectiveMaxBytes;
    maxBytes = most;
    effectiveMaxBytes =
        before <= most ? most : Math.max(most, Math.min(before, bytes() + most / RESERVE_DIVISOR));
  }

  private long bytesOutsideReserve() {
    long most = maxBytes();
    return most - most / RESERVE_DIVISOR;
  }

  private long wakeThresholdBytes() {
    long common = bytesOutsideReserve();
    return common - common / 8;
  }

  /** Enters if there is room now. One message larger than the limit of bytes may enter alone. */
  public EntryResult tryEnter(LaneWindowUsage share, int bodyBytes) {
    long load = PackedMessageLoad.ofOneMessage(bodyBytes);
    long held = counts.get(ENTERED_LOAD_INDEX);
    if (held >= 0
        && PackedMessageLoad.bytes(held) % LIMIT_REFRESH_BYTES + bodyBytes >= LIMIT_REFRESH_BYTES) {
      refreshByteLimit();
    }
    while (held >= 0
        && fitsWithin(held, bodyBytes, messagesOutsideReserve, bytesOutsideReserve())) {
      if (counts.compareAndSet(ENTERED_LOAD_INDEX, held, held + load)) {
        share.usedLoad.add(load);
        return EntryResult.ENTERED;
      }
      held = counts.get(ENTERED_LOAD_INDEX);
    }
    return tryEnterWithExactCount(share, bodyBytes);
  }

  /**
   * Enters the first of these in one step, as many as fit outside the reserve; returns how many.
   */
  public int enterAsManyAsFit(List<? extends SizedSend> entrants) {
    int count;
    refreshByteLimit();
    lock.lock();
    try {
      long held;
      long after;
      do {
        held = counts.addAndGet(ENTERED_LOAD_INDEX, -counts.getAndSet(RELEASED_LOAD_INDEX, 0));
        after = held;
        for (count = 0; held >= 0 && count < entrants.size(); count++) {
          int size = entrants.get(count).size();
          if (!fitsWithin(after, size, messagesOutsideReserve, bytesOutsideReserve())) {
            break;
          }
          after += PackedMessageLoad.ofOneMessage(size);
        }
      } while (count > 0 && !counts.compareAndSet(ENTERED_LOAD_INDEX, held, after));
    } finally {
      lock.unlock();
    }
    for (SizedSend one : entrants.subList(0, count)) {
      one.laneWindowUsage().usedLoad.add(PackedMessageLoad.ofOneMessage(one.size()));
    }
    return count;
  }

  /**
   * Tries to take a place in the window after subtracting the sends that have ended. It refuses
   * only if the window had no room at one moment after that.
   */
  private EntryResult tryEnterWithExactCount(LaneWindowUsage share, int size) {
    long load = PackedMessageLoad.ofOneMessage(size);
    refreshByteLimit();
    lock.lock();
    try {
      while (true) {
        long held = counts.addAndGet(ENTERED_LOAD_INDEX, -counts.getAndSet(RELEASED_LOAD_INDEX, 0));
        EntryResult entry = decideEntry(held, share, size);
        if (entry.hasEntered() && counts.compareAndSet(ENTERED_LOAD_INDEX, held, held + load)) {
          share.usedLoad.add(load);
          if (entry == EntryResult.RESERVED && share.topicLoadInReserve.getAndAdd(load) == 0) {
            topicCountInReserve.incrementAndGet();
          }
          return entry;
        }
        if (!entry.hasEntered() && counts.get(RELEASED_LOAD_INDEX) == 0) {
          // The held load only grows.
          return entry;
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private EntryResult decideEntry(long windowLoad, LaneWindowUsage share, int size) {
    if (windowLoad < 0) {
      return EntryResult.CLOSED;
    }
    if (fitsWithin(windowLoad, size, messagesOutsideReserve, bytesOutsideReserve())) {
      return EntryResult.ENTERED;
    }
    long total = effectiveMaxBytes;
    if (!fitsWithin(windowLoad, size, maxMessages, total)) {
      return EntryResult.FULL;
    }
    boolean byMessages =
        PackedMessageLoad.messages(windowLoad) < messagesOutsideReserve
            || mayUseReserve(share, PackedMessageLoad::messages, maxMessages, windowLoad, size);
    boolean byBytes =
        PackedMessageLoad.bytes(windowLoad) + size <= bytesOutsideReserve()
            || mayUseReserve(share, PackedMessageLoad::bytes, total, windowLoad, size);
    return byMessages && byBytes ? EntryResult.RESERVED : EntryResult.SHARE_FULL;
  }

  private static boolean fitsWithin(long windowLoad, int size, int messageLimit, long byteLimit) {
    long messages = PackedMessageLoad.messages(windowLoad);
    return messages == 0
        || (messages < messageLimit && PackedMessageLoad.bytes(windowLoad) + size <= byteLimit);
  }

  /** Whether a lane may use the reserve, judged by one unit: messages or bytes. */
  private boolean mayUseReserve(
      LaneWindowUsage share, LongUnaryOperator unit, long limit, long windowLoad, int size) {
    long free = limit - unit.applyAsLong(windowLoad);
    long wanted = unit.applyAsLong(PackedMessageLoad.ofOneMessage(size));
    long ofTopic = unit.applyAsLong(share.topicLoadInReserve.get());
    return unit.applyAsLong(share.usedLoad.get())
            <= Math.min(limit / share.topicLaneCount, free) / 2
        && (ofTopic == 0
            || ofTopic + wanted <= (free - wanted) / Math.max(1, topicCountInReserve.get()));
  }

  /** Enters, and waits at most this long for room. */
  public EntryResult enter(LaneWindowUsage share, int size, Duration timeout)
      throws InterruptedException {
    long left = SteadyClock.nanos(timeout);
    lock.lockInterruptibly();
    try {
      // Before checking for room: a leaving thread reads in the opposite order.
      counts.incrementAndGet(WAITING_THREADS_INDEX);
      EntryResult entry = tryEnter(share, size);
      while (entry.isFull() && left > 0) {
        long slept = Math.min(left, ROOM_CHECK_INTERVAL_NANOS);
        left -= slept - roomOrClosed.awaitNanos(slept); // negative if this thread woke late
        entry = tryEnter(share, size);
      }
      return entry;
    } finally {
      counts.decrementAndGet(WAITING_THREADS_INDEX);
      lock.unlock();
    }
  }

  /**
   * Frees a place. Waiting threads are woken when an eighth of the window is free, and check by
   * themselves too: waking a thread for each place would cost more than the rest of a send.
   *
   * @param usedReserve whether it entered as {@link EntryResult#RESERVED}
   */
  public void leave(LaneWindowUsage share, int size, boolean usedReserve) {
    long load = PackedMessageLoad.ofOneMessage(size);
    share.usedLoad.subtract(load);
    if (usedReserve && share.topicLoadInReserve.addAndGet(-load) == 0) {
      topicCountInReserve.decrementAndGet();
    }
    counts.addAndGet(RELEASED_LOAD_INDEX, load);
    if (counts.get(WAITING_THREADS_INDEX) > 0) {
      long now = inFlightLoad();
      if (now <= 0
          || (PackedMessageLoad.messages(now) <= wakeThresholdMessages
              && PackedMessageLoad.bytes(now) <= wakeThresholdBytes())) {
        wakeWaitingThreads();
      }
    }
  }

  /**
   * What is in flight. While another thread subtracts what has left, it may be too high for a
   * moment.
   */
  private long inFlightLoad() {
    long held = counts.get(ENTERED_LOAD_INDEX) & ~CLOSED_BIT; // read first, to err on the high side
    return held - counts.get(RELEASED_LOAD_INDEX);
  }

  private void wakeWaitingThreads() {
    lock.lock();
    try {
      roomOrClosed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Rejects everything from now on. */
  public void close() {
    counts.getAndUpdate(ENTERED_LOAD_INDEX, now -> now | CLOSED_BIT);
    wakeWaitingThreads();
  }

  public boolean isClosed() {
    return counts.get(ENTERED_LOAD_INDEX) < 0;
  }

  public int messages() {
    return (int) PackedMessageLoad.messages(inFlightLoad());
  }

  public long bytes() {
    return PackedMessageLoad.bytes(inFlightLoad());
  }

  /** Estimates the heap memory of the sends in the window, including their objects. */
  public long heapBytes() {
    long load = Math.max(0, inFlightLoad());
    return PackedMessageLoad.bytes(load)
        + PackedMessageLoad.messages(load) * MemoryBudget.MESSAGE_OVERHEAD_BYTES;
  }

  /**
   * Waits until nothing is in flight, at most this long or until an interrupt; whether that is so.
   */
  public boolean awaitEmpty(Duration timeout) {
    long left = SteadyClock.nanos(timeout);
    lock.lock();
    try {
      counts.incrementAndGet(WAITING_THREADS_INDEX);
      while (messages() > 0 && left > 0) {
        long slept = Math.min(left, ROOM_CHECK_INTERVAL_NANOS);
        left -= slept - roomOrClosed.awaitNanos(slept);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      counts.decrementAndGet(WAITING_THREADS_INDEX);
      lock.unlock();
    }
    return messages() == 0;
  }
}
