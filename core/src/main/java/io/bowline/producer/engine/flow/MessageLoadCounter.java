// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A {@link PackedMessageLoad} that some threads add to and others subtract from. Each side writes a
 * cache line of its own, so neither waits for the other's processor. The sums may overflow.
 * Thread-safe.
 */
final class MessageLoadCounter {
  /** Indexes into {@link #sums}: those of the adding threads share a cache line. */
  private static final int ADDED_INDEX = 8;

  private static final int CACHED_SUBTRACTED_INDEX = 9;
  private static final int SUBTRACTED_INDEX = 24;

  private final AtomicLongArray sums = new AtomicLongArray(32);

  void add(long load) {
    sums.addAndGet(ADDED_INDEX, load);
  }

  void subtract(long load) {
    sums.addAndGet(SUBTRACTED_INDEX, load);
  }

  /** The current count of messages and bytes, packed into one number. */
  long get() {
    long subtracted = sums.get(SUBTRACTED_INDEX); // first, so that the difference is never negative
    sums.lazySet(CACHED_SUBTRACTED_INDEX, subtracted);
    return sums.get(ADDED_INDEX) - subtracted;
  }

  /** The load without what was subtracted since the last {@link #get}; cheap for adding threads. */
  long upperBound() {
    long seen = sums.get(CACHED_SUBTRACTED_INDEX);
    return sums.get(ADDED_INDEX) - seen;
  }
}
