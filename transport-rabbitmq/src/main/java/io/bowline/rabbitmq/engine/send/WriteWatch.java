// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures how long the publishing thread is blocked in a write without progress: amqp-client has
 * no time limit for a write to a socket whose peer no longer reads. Thread-safe.
 */
final class WriteWatch {
  private static final long IDLE = Long.MIN_VALUE;

  private final AtomicLong began = new AtomicLong(IDLE);

  /** A write begins; if another one was running, it has ended. */
  void begin(long now) {
    began.set(moment(now));
  }

  /** The connection has made progress: a running write counts from now. */
  void progressed(long now) {
    began.updateAndGet(since -> since == IDLE ? IDLE : moment(now));
  }

  void end() {
    began.set(IDLE);
  }

  boolean isWriting() {
    return began.get() != IDLE;
  }

  boolean lasts(long now, long nanos) {
    long since = began.get();
    return since != IDLE && now - since >= nanos;
  }

  private static long moment(long now) {
    return now == IDLE ? now + 1 : now;
  }
}
