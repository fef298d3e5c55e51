// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the sends in flight, by messages and by bytes of bodies. Both counts are parts of one
 * number, so that entering and leaving need no lock while there is room. Different threads enter
 * and leave: each side has its own counter, and a thread that finds no room subtracts what has
 * left. Thread-safe.
 */
public final class SendWindow {
  /** The largest limit of messages: 2^23 - 1. */
  public static final int MOST_MESSAGES = (1 << 23) - 1;

  /** The largest limit of bytes: half a tebibyte, since one body of 2 GiB may be added on top. */
  public static final long MOST_BYTES = 1L << 39;

  private static final int BYTES_BITS = 40;
  private static final long ONE_MESSAGE = 1L << BYTES_BITS;
  private static final long BYTES = ONE_MESSAGE - 1;

  /** How often a waiting thread checks for room: every millisecond. */
  private static final long CHECK_INTERVAL_NANOS = 1_000_000;

  private static final long CLOSED = Long.MIN_VALUE;

  private final int maxMessages;
  private final long maxBytes;
  private final int wakeMessages;
  private final long wakeBytes;

  /** Indexes into {@link #counts}, in separate cache lines. */
  private static final int HELD = 16;

  private static final int GONE = 32;
  private static final int WAITING = 48;

  /**
   * What has entered (HELD), and what of that has left (GONE): bytes in the low 40 bits, messages
   * in the next 23. The sign of HELD says whether the window is closed. WAITING is the number of
   * waiting threads.
   */
  private final AtomicLongArray counts = new AtomicLongArray(64);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** The result of asking for room. */
  enum Entry {
    ENTERED,
    FULL,
    CLOSED
  }

  SendWindow(ProducerSettings.Window bounds) {
    this.maxMessages = bounds.messages();
    this.maxBytes = bounds.bytes();
    wakeMessages = maxMessages - Math.max(1, maxMessages / 8);
    wakeBytes = maxBytes - maxBytes / 8;
  }

  /** Enters if there is room now. One message larger than the limit of bytes may enter alone. */
  Entry tryEnter(int size) {
    long now = counts.get(HELD);
    while (now >= 0) {
      if (!fits(now, size)) {
        if (isFull(size)) {
          return Entry.FULL;
        }
      } else if (counts.compareAndSet(HELD, now, now + ONE_MESSAGE + size)) {
        return Entry.ENTERED;
      }
      now = counts.get(HELD);
    }
    return Entry.CLOSED;
  }

  /** Subtracts what has left, and returns whether there was no room at one moment after that. */
  private boolean isFull(int size) {
    lock.lock();
    try {
      long held = counts.addAndGet(HELD, -counts.getAndSet(GONE, 0));
      while (held >= 0) {
        long gone = counts.get(GONE);
        long after = counts.get(HELD);
        if (after == held) { // nothing entered meanwhile: under the lock HELD only grows
          return !fits(held - gone, size);
        }
        held = after;
      }
      return false; // closed
    } finally {
      lock.unlock();
    }
  }

  private boolean fits(long now, int size) {
    long messages = now >>> BYTES_BITS;
    return messages == 0 || (messages < maxMessages && (now & BYTES) + size <= maxBytes);
  }

  /** Enters, and waits at most this long for room. */
  Entry enter(int size, Duration longest) throws InterruptedException {
    long left = SteadyClock.nanos(longest);
    lock.lockInterruptibly();
    try {
      // Before checking for room: a leaving thread reads in the opposite order.
      counts.incrementAndGet(WAITING);
      Entry entry = tryEnter(size);
      while (entry == Entry.FULL && left > 0) {
        long slept = Math.min(left, CHECK_INTERVAL_NANOS);
        left -= slept - Math.min(slept, Math.max(0, changed.awaitNanos(slept)));
        entry = tryEnter(size);
      }
      return entry;
    } finally {
      counts.decrementAndGet(WAITING);
      lock.unlock();
    }
  }

  /**
   * Frees a place. Waiting threads are woken when an eighth of the window is free, and check by
   * themselves too: waking a thread for each place would cost more than the rest of a send.
   */
  void leave(int size) {
    counts.addAndGet(GONE, ONE_MESSAGE + size);
    if (counts.get(WAITING) > 0) {
      long now = unresolved();
      if (now <= 0 || ((now >>> BYTES_BITS) <= wakeMessages && (now & BYTES) <= wakeBytes)) {
        wake();
      }
    }
  }

  /**
   * What is in flight. While another thread subtracts what has left, it may be too high for a
   * moment.
   */
  private long unresolved() {
    long held = counts.get(HELD) & ~CLOSED; // first: what is taken off meanwhile is counted twice
    return held - counts.get(GONE);
  }

  private void wake() {
    lock.lock();
    try {
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Rejects everything from now on. */
  void close() {
    counts.getAndUpdate(HELD, now -> now | CLOSED);
    wake();
  }

  int mostMessages() {
    return maxMessages;
  }

  boolean closed() {
    return counts.get(HELD) < 0;
  }

  int messages() {
    return (int) (unresolved() >>> BYTES_BITS);
  }

  long bytes() {
    return unresolved() & BYTES;
  }

  /**
   * Waits until nothing is in flight, at most this long or until an interrupt; whether that is so.
   */
  boolean awaitEmpty(Duration longest) {
    long left = SteadyClock.nanos(longest);
    lock.lock();
    try {
      counts.incrementAndGet(WAITING);
      while (messages() > 0 && left > 0) {
        long slept = Math.min(left, CHECK_INTERVAL_NANOS);
        left -= slept - Math.max(0, changed.awaitNanos(slept));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      counts.decrementAndGet(WAITING);
      lock.unlock();
    }
    return messages() == 0;
  }
}
