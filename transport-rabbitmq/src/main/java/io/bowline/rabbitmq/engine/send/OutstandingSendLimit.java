// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the sends without an answer, by number and by bytes of their bodies. A quarter more is
 * reserved for lanes that did not use up the limit, so that a stalled lane stops no other.
 * Thread-safe.
 */
final class OutstandingSendLimit {
  private final ChangeSignal drained = new ChangeSignal();
  private final int maxMessages;
  private final long maxBytes;
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private volatile boolean drainAwaited;

  /** Since when no send was accepted within the limits, by {@link System#nanoTime}, or null. */
  private volatile @Nullable Long fullSinceNanos;

  OutstandingSendLimit(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  /**
   * Counts another send against the limits. Returns null if it fits, or else a description of the
   * limit that is reached.
   */
  @Nullable String acquireOrDescribeLimit(int bodyBytes) {
    String full = acquireOrDescribeLimit(bodyBytes, maxMessages, maxBytes);
    if (full == null && fullSinceNanos != null) {
      fullSinceNanos = null;
    }
    return full;
  }

  /**
   * Admits a send into the extra reserve after {@link #acquireOrDescribeLimit} has refused it,
   * unless its lane still has unanswered sends from before the limit was reached.
   *
   * @param oldestLaneSendNanos when the oldest unanswered send of its lane was accepted
   */
  boolean tryAcquireReserve(int bodyBytes, OptionalLong oldestLaneSendNanos, long now) {
    Long known = fullSinceNanos;
    long since = known == null ? now : known;
    if (known == null) {
      fullSinceNanos = now;
    }
    return (oldestLaneSendNanos.isEmpty() || oldestLaneSendNanos.getAsLong() - since >= 0)
        && acquireOrDescribeLimit(bodyBytes, maxMessages + maxMessages / 4, maxBytes + maxBytes / 4)
            == null;
  }

  private @Nullable String acquireOrDescribeLimit(int bodyBytes, int messageLimit, long byteLimit) {
    if (messages.incrementAndGet() > messageLimit) {
      decrementMessages();
      return messageLimit + " messages";
    }
    if (bytes.addAndGet(bodyBytes) > byteLimit) {
      bytes.addAndGet(-bodyBytes);
      decrementMessages();
      return byteLimit + " bytes";
    }
    return null;
  }

  void release(int bodyBytes) {
    bytes.addAndGet(-bodyBytes);
    decrementMessages();
  }

  private void decrementMessages() {
    if (messages.decrementAndGet() == 0 && drainAwaited) {
      drained.signalAll();
    }
  }

  /** Waits until no send is outstanding; returns false after this time, or after an interrupt. */
  boolean awaitDrained(Duration timeout) {
    // Set before the count is read, so that the last send to finish wakes this thread.
    drainAwaited = true;
    drained.awaitWhile(() -> messages.get() > 0, timeout.toNanos());
    return messages.get() == 0;
  }
}
