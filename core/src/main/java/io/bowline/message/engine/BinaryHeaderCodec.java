// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;

/** The text of a binary header value, for brokers and stores that carry only text. Pure. */
public final class BinaryHeaderCodec {
  private static final String PREFIX = "bowline-bytes:";
  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(UTF_8);

  private BinaryHeaderCodec() {}

  /** Whether the value is UTF-8, so that its text loses nothing. */
  public static boolean isText(byte[] value) {
    return Arrays.equals(new String(value, UTF_8).getBytes(UTF_8), value);
  }

  /** The text of a value that is not UTF-8. */
  public static String escape(byte[] value) {
    return PREFIX + HexFormat.of().formatHex(value);
  }

  /** The value that {@link #escape} wrote as these bytes; any other bytes as they are. */
  public static byte[] unescape(byte[] stored) {
    int from = PREFIX_BYTES.length;
    if (stored.length <= from || !Arrays.equals(stored, 0, from, PREFIX_BYTES, 0, from)) {
      return stored;
    }
    try {
      byte[] value = HexFormat.of().parseHex(new String(stored, from, stored.length - from, UTF_8));
      return isText(value) ? stored : value;
    } catch (IllegalArgumentException _) {
      return stored;
    }
  }
}
