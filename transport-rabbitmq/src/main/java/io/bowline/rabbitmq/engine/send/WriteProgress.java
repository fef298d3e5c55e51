// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers the writes of all lanes, and records how far back the broker's answers reach. An answer
 * is progress for everything that was written after its message, but not for a message that the
 * broker passed over. One thread writes, and one calls {@link #takeProgress}; answers come from
 * any.
 */
final class WriteProgress {
  /** Nothing was answered, or nothing is being written. */
  static final long NO_SEQUENCE = Long.MAX_VALUE;

  private final AtomicLong lowestAnswered = new AtomicLong(NO_SEQUENCE);
  private final AtomicLong sequence = new AtomicLong();

  // The next three fields hold what the last call of takeProgress saw.
  private long previousWriteSequence = NO_SEQUENCE;
  private long previousWrittenBytes;
  private boolean previouslyBlocked;

  /** The sequence of the last message that was begun; 0 before the first. */
  long lastSequence() {
    return sequence.get();
  }

  /** A message with this sequence, the next one, is about to be written. */
  void onWriteBegun(long next) {
    sequence.lazySet(next);
  }

  void onAnswered(long answered) {
    if (answered < lowestAnswered.get()) {
      lowestAnswered.accumulateAndGet(answered, Math::min);
    }
  }

  /**
   * The sequence after which all messages have made progress since the last call, or {@link
   * #NO_SEQUENCE}. A write that was blocked and continues is progress too, since one large message
   * can take longer than the confirm timeout. Other writes are not: buffers accept them from a
   * silent broker too.
   *
   * @param writing whether a write is in progress
   * @param bytes how many the socket has accepted so far
   */
  long takeProgress(boolean writing, long bytes) {
    long lowest = lowestAnswered.getAndSet(NO_SEQUENCE);
    long current = writing ? sequence.get() : NO_SEQUENCE;
    if (previouslyBlocked && bytes != previousWrittenBytes) {
      lowest = Math.min(lowest, previousWriteSequence - 1);
    }
    previouslyBlocked = writing && current == previousWriteSequence;
    previousWriteSequence = current;
    previousWrittenBytes = bytes;
    return lowest;
  }
}
