// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers the writes of all lanes, and records how far back the broker's answers reach. An answer
 * is progress for everything that was written after its message, but not for a message that the
 * broker passed over. One thread writes, and one calls {@link #takeLowestProgressSequence}; answers
 * come from any.
 */
final class WriteProgressTracker {
  /** The sequence number that means that no message was answered, or that none is being written. */
  static final long NO_SEQUENCE = Long.MAX_VALUE;

  private final AtomicLong lowestAnsweredSequence = new AtomicLong(NO_SEQUENCE);
  private final AtomicLong lastWriteSequence = new AtomicLong();

  // The next three fields hold what the last call of takeLowestProgressSequence saw.
  private long previousWriteSequence = NO_SEQUENCE;
  private long previousWrittenBytes;
  private boolean previouslyBlocked;

  /** The sequence of the last message that was begun; 0 before the first. */
  long lastSequence() {
    return lastWriteSequence.get();
  }

  /** A message with this sequence, the next one, is about to be written. */
  void onWriteBegun(long writeSequence) {
    lastWriteSequence.lazySet(writeSequence);
  }

  void onAnswered(long writeSequence) {
    if (writeSequence < lowestAnsweredSequence.get()) {
      lowestAnsweredSequence.accumulateAndGet(writeSequence, Math::min);
    }
  }

  /**
   * The sequence after which all messages have made progress since the last call, or {@link
   * #NO_SEQUENCE}. A write that was blocked and continues is progress too, since one large message
   * can take longer than the confirm timeout. Other writes are not: buffers accept them from a
   * silent broker too.
   *
   * @param writing whether a write is in progress
   * @param totalWrittenBytes how many the socket has accepted so far
   */
  long takeLowestProgressSequence(boolean writing, long totalWrittenBytes) {
    long lowest = lowestAnsweredSequence.getAndSet(NO_SEQUENCE);
    long current = writing ? lastWriteSequence.get() : NO_SEQUENCE;
    if (previouslyBlocked && totalWrittenBytes != previousWrittenBytes) {
      lowest = Math.min(lowest, previousWriteSequence - 1);
    }
    previouslyBlocked = writing && current == previousWriteSequence;
    previousWriteSequence = current;
    previousWrittenBytes = totalWrittenBytes;
    return lowest;
  }
}
