// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

/**
 * Limits how many messages the broker may send ahead for each lane. AMQP only counts messages, so
 * the number depends on the observed sizes: received messages that wait for a poll stay within
 * {@value #MOST_BYTES} bytes, or one message for each lane if that is more. Thread-safe.
 */
final class PrefetchLimit {
  /** 32 MiB. */
  static final long MOST_BYTES = 32L << 20;

  /** Shared by all lanes: a message for each handler of a consumer with default settings. */
  private static final int FIRST = 16;

  private final int most;
  private final int lanes;
  private long waiting;
  private long largest;

  /**
   * Starts with the maximum, because no sizes are known.
   *
   * @param most the most messages for each lane
   */
  PrefetchLimit(int most, int lanes) {
    this.most = most;
    this.lanes = lanes;
  }

  /** The present limit for each lane. */
  synchronized int perLane() {
    long fit = MOST_BYTES / Math.max(1, largest * lanes);
    return (int) Math.max(1, Math.min(most, fit));
  }

  /** The first prefetch of a lane that can change it. */
  int first() {
    return Math.min(perLane(), Math.max(2, FIRST / lanes));
  }

  /** Adds a message; returns whether all waiting ones are within the limit. */
  synchronized boolean arrived(int bytes) {
    waiting += bytes;
    largest = Math.max(bytes, largest - largest / 64);
    return waiting <= MOST_BYTES;
  }

  /** Removes this many bytes. */
  synchronized void gone(long bytes) {
    waiting -= bytes;
  }
}
