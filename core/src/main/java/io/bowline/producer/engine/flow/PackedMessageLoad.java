// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

/**
 * A count of messages and of the bytes of their bodies in one number, so that one atomic addition
 * changes both: bytes in the low 40 bits, messages above. Pure.
 */
final class PackedMessageLoad {
  private static final int BYTES_BITS = 40;
  private static final long ONE_MESSAGE = 1L << BYTES_BITS;

  private PackedMessageLoad() {}

  /** One message with a body of this size. */
  static long ofOneMessage(int bodyBytes) {
    return ONE_MESSAGE + bodyBytes;
  }

  static long messages(long load) {
    return load >>> BYTES_BITS;
  }

  static long bytes(long load) {
    return load & (ONE_MESSAGE - 1);
  }

  /** The larger count of messages, with the larger count of bytes. */
  static long max(long one, long other) {
    return Math.max(messages(one), messages(other)) << BYTES_BITS
        | Math.max(bytes(one), bytes(other));
  }
}
