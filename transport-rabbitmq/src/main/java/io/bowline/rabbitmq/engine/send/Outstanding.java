// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.connect.Signal;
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
final class Outstanding {
  private final Signal none = new Signal();
  private final int mostMessages;
  private final long mostBytes;
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private volatile boolean awaited;

  /** Since when no send was accepted within the limits, by {@link System#nanoTime}, or null. */
  private volatile @Nullable Long fullSince;

  Outstanding(int mostMessages, long mostBytes) {
    this.mostMessages = mostMessages;
    this.mostBytes = mostBytes;
  }

  /** Returns null if another send is accepted, else the limit that is reached. */
  @Nullable String enter(int size) {
    String full = enter(size, mostMessages, mostBytes);
    if (full == null && fullSince != null) {
      fullSince = null;
    }
    return full;
  }

  /**
   * Accepts a send that {@link #enter} did not, if its lane has none left from the time before the
   * limit was reached.
   *
   * @param oldest when the oldest unanswered send of its lane was accepted
   */
  boolean enterReserve(int size, OptionalLong oldest, long now) {
    Long known = fullSince;
    long since = known == null ? now : known;
    if (known == null) {
      fullSince = now;
    }
    return (oldest.isEmpty() || oldest.getAsLong() - since >= 0)
        && enter(size, mostMessages + mostMessages / 4, mostBytes + mostBytes / 4) == null;
  }

  private @Nullable String enter(int size, int mostMessages, long mostBytes) {
    if (messages.incrementAndGet() > mostMessages) {
      left();
      return mostMessages + " messages";
    }
    if (bytes.addAndGet(size) > mostBytes) {
      bytes.addAndGet(-size);
      left();
      return mostBytes + " bytes";
    }
    return null;
  }

  void leave(int size) {
    bytes.addAndGet(-size);
    left();
  }

  private void left() {
    if (messages.decrementAndGet() == 0 && awaited) {
      none.ring();
    }
  }

  /** Waits until no send is outstanding; returns false after this time, or after an interrupt. */
  boolean awaitNone(Duration patience) {
    awaited = true; // set before the number is read, so that later ends signal this thread
    none.awaitWhile(() -> messages.get() > 0, patience.toNanos());
    return messages.get() == 0;
  }
}
