// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encodes any text as bytes, so that no column, collation or character set changes it. Pure. */
final class LosslessTextCodec {
  /**
   * A byte that never occurs in UTF-8. It precedes the UTF-16 of a text with half a surrogate pair.
   */
  private static final byte UTF_16_MARKER = (byte) 0xff;

  private LosslessTextCodec() {}

  static byte[] encode(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    if (new String(bytes, UTF_8).equals(text)) {
      return bytes;
    }
    ByteBuffer units = ByteBuffer.allocate(1 + Character.BYTES * text.length()).put(UTF_16_MARKER);
    units.asCharBuffer().put(text);
    return units.array();
  }

  static String decode(byte[] bytes) {
    return bytes.length > 0 && bytes[0] == UTF_16_MARKER
        ? ByteBuffer.wrap(bytes, 1, bytes.length - 1).asCharBuffer().toString()
        : new String(bytes, UTF_8);
  }

  /** A {@link RowKey} that differs for all different texts. */
  static byte[] rowKeyOf(String... texts) {
    return RowKey.of(
        Arrays.stream(texts).map(text -> new String(encode(text), ISO_8859_1)).toArray());
  }
}
