// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.Outgoing;

/**
 * What a topic has accepted, and so which messages it may refuse. Learned from the answers, because
 * a sender may lack the permission to read the topic's settings. Thread-safe: a lost update only
 * sends one more message alone.
 */
final class LearnedTopicLimits {
  /** A body of so many bytes is assumed to fit in every topic. */
  private static final int SAFE_BODY_BYTES = 4 << 10;

  /**
   * A copy of a message, such as a dead letter, with a body above this size may exceed the topic's
   * limit by its headers, even if such bodies were stored before.
   */
  private static final int LARGE_COPY_THRESHOLD_BYTES = 256 << 10;

  private volatile int largestStoredBytes = SAFE_BODY_BYTES;
  private volatile boolean hasStoredKeylessMessage;

  /**
   * Whether the topic may refuse a message: it may exceed {@code max.message.bytes}, or it has no
   * key and the topic may be compacted.
   */
  boolean mayRefuse(Outgoing message) {
    int size = message.body().length;
    return size > largestStoredBytes
        || (size > LARGE_COPY_THRESHOLD_BYTES && message.raw().isPresent())
        || (message.key() == null && !hasStoredKeylessMessage);
  }

  void onStored(Outgoing message) {
    if (message.body().length > largestStoredBytes) {
      largestStoredBytes = message.body().length;
    }
    if (message.key() == null && !hasStoredKeylessMessage) {
      hasStoredKeylessMessage = true;
    }
  }

  /**
   * Records that the broker refused a message as too large or invalid. If the learned limits did
   * not predict that, the topic's settings have changed, and the limits are reset.
   */
  void onRefused(Outgoing message) {
    if (!mayRefuse(message)) {
      largestStoredBytes = SAFE_BODY_BYTES;
      hasStoredKeylessMessage = false;
    }
  }
}
