// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.producer.engine.RelayProducer;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the bytes of message bodies that all lanes of a relay hold to its share of the memory
 * budget, at most an eighth of the heap. At the limit each lane holds one message at a time, so
 * that no lane waits for another. Thread-safe.
 */
public final class RelayMemoryLimit {
  private static final int HEAP_DIVISOR = 8;

  private final AtomicLong bufferedBytes = new AtomicLong();
  private final LongSupplier limitBytes;

  public RelayMemoryLimit(RelayProducer producer) {
    this.limitBytes = producer.reserveMemory(HEAP_DIVISOR, bufferedBytes::get);
  }

  /** Adds a change in the bytes that a lane holds; negative if the lane has freed some. */
  void add(long deltaBytes) {
    bufferedBytes.addAndGet(deltaBytes);
  }

  public boolean isFull() {
    return bufferedBytes.get() >= limitBytes.getAsLong();
  }
}
