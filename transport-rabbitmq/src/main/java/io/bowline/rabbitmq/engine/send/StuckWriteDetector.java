// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures how long the publishing thread is blocked in a write without progress: amqp-client has
 * no time limit for a write to a socket whose peer no longer reads. Thread-safe.
 */
final class StuckWriteDetector {
  private static final long NOT_WRITING = Long.MIN_VALUE;

  private final AtomicLong writeStartNanos = new AtomicLong(NOT_WRITING);

  /** A write begins; if another one was running, it has ended. */
  void beginWrite(long now) {
    writeStartNanos.set(avoidSentinel(now));
  }

  /** The connection has made progress: a running write counts from now. */
  void onProgress(long now) {
    writeStartNanos.updateAndGet(since -> since == NOT_WRITING ? NOT_WRITING : avoidSentinel(now));
  }

  void endWrite() {
    writeStartNanos.set(NOT_WRITING);
  }

  boolean isWriting() {
    return writeStartNanos.get() != NOT_WRITING;
  }

  boolean isStuckFor(long now, long thresholdNanos) {
    long since = writeStartNanos.get();
    return since != NOT_WRITING && now - since >= thresholdNanos;
  }

  private static long avoidSentinel(long now) {
    return now == NOT_WRITING ? now + 1 : now;
  }
}
