// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.BrokerEvents;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks whether the client's buffer is full. While it is, only one send at intervals waits for
 * room, and the others fail at once. Thread-safe.
 */
final class FullBufferTracker {
  static final String BLOCKED_EVENT_CAUSE = "buffer";

  /** How long after a send found no room the next one may wait for it. */
  private static final long PROBE_SEND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final BrokerEvents events;
  private final LongSupplier nanoClock;
  private volatile boolean full;
  private volatile long lastAttemptNanos;

  FullBufferTracker(BrokerEvents events, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.events = events;
  }

  /**
   * Whether a send should fail at once. While the buffer is full, one send in each interval is let
   * through.
   */
  boolean shouldRejectSend(long now) {
    if (!full) {
      return false;
    }
    if (now - lastAttemptNanos < PROBE_SEND_INTERVAL_NANOS) {
      return true;
    }
    lastAttemptNanos = now;
    return false;
  }

  /** Records that a send found no room in the client's buffer in time. */
  synchronized void onBufferFull() {
    lastAttemptNanos = nanoClock.getAsLong();
    if (!full) {
      full = true;
      events.blocked(
          BLOCKED_EVENT_CAUSE,
          "the Kafka client's buffer is full (buffer.memory): messages arrive faster than the"
              + " broker stores them");
    }
  }

  boolean isFull() {
    return full;
  }

  /** Records that the client's buffer has room again. */
  void onRoomAvailable() {
    if (full) {
      reportUnblocked();
    }
  }

  private synchronized void reportUnblocked() {
    if (full) {
      full = false;
      events.unblocked(BLOCKED_EVENT_CAUSE);
    }
  }
}
