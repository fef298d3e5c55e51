// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the memory of the keys that a producer remembers, in all its topics together. Near the
 * limit, every lane forgets some of its idle keys, so a topic that is no longer used leaves its
 * memory to the others. Thread-safe.
 */
public final class KeyStateMemoryLimiter {
  /**
   * Each round of trimming checks the keys divided by this number, and the same fraction of the
   * limit is kept free.
   */
  static final int TRIM_DIVISOR = 8;

  /** About what the entry, the queue and the string of a key take, besides its characters. */
  private static final int OVERHEAD_BYTES_PER_KEY = 176;

  private final LongSupplier maxBytes;
  private final Queue<Runnable> laneEvictors = new ConcurrentLinkedQueue<>();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicBoolean trimming = new AtomicBoolean();
  private volatile long nextTrimAtBytes;

  public KeyStateMemoryLimiter(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds a lane, by a task that makes it forget some keys. The task must not wait for a lock. */
  void registerLaneEvictor(Runnable evictor) {
    laneEvictors.add(evictor);
  }

  /** The estimated bytes of the keys that the producer remembers. */
  public long bytes() {
    return bytes.get();
  }

  void add(String key) {
    bytes.addAndGet(bytesOf(key));
  }

  void remove(String key) {
    bytes.addAndGet(-bytesOf(key));
  }

  private static long bytesOf(String key) {
    return OVERHEAD_BYTES_PER_KEY + 2L * key.length();
  }

  /** Makes room for further keys, if that is due. Keys with unresolved sends always stay. */
  void trimIfDue() {
    if (bytes() < nextTrimAtBytes || !trimming.compareAndSet(false, true)) {
      return;
    }
    try {
      long most = maxBytes.getAsLong();
      long step = most / TRIM_DIVISOR;
      for (int round = 0; round < 2 * TRIM_DIVISOR && bytes() > most - step; round++) {
        laneEvictors.forEach(Runnable::run);
      }
      nextTrimAtBytes = bytes() + step;
    } finally {
      trimming.set(false);
    }
  }
}
