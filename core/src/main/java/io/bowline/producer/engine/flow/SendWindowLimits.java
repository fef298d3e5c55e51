// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

/** A limit of messages, and of the bytes of their bodies. */
public record SendWindowLimits(int messages, long bytes) {
  /** The largest limit of messages that fits into a {@link PackedMessageLoad}. */
  static final int MAX_MESSAGES = (1 << 23) - 1;

  /** The largest limit of bytes: half a tebibyte, since one body of 2 GiB may be added on top. */
  static final long MAX_BYTES = 1L << 39;

  public SendWindowLimits {
    if (messages < 1 || bytes < 1) {
      throw new IllegalArgumentException(
          "A window holds at least 1 message and 1 byte, but it was " + messages + " and " + bytes);
    }
    if (messages > MAX_MESSAGES || bytes > MAX_BYTES) {
      throw new IllegalArgumentException(
          "A window holds at most %s messages and %s bytes, but it was %s and %s"
              .formatted(MAX_MESSAGES, MAX_BYTES, messages, bytes));
    }
  }
}
