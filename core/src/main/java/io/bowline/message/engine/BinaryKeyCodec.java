// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

/** The text of a key that is not UTF-8, for brokers and stores that carry only text. Pure. */
public final class BinaryKeyCodec {
  /**
   * The header that distinguishes a binary key in hexadecimal from a text key that looks the same.
   */
  public static final String KEY_FORMAT_HEADER = "bowline-key-format";

  public static final String HEX_FORMAT = "hex";

  private static final String HEX_PREFIX = "0x";
  private static final int REPLACEMENT_CHARACTER = 0xfffd;

  private BinaryKeyCodec() {}

  /** The key as UTF-8, or else as 0x and hexadecimal digits. */
  public static String toText(byte[] key) {
    String text = new String(key, UTF_8);
    boolean exact =
        text.indexOf(REPLACEMENT_CHARACTER) < 0 || Arrays.equals(text.getBytes(UTF_8), key);
    return exact ? text : HEX_PREFIX + HexFormat.of().formatHex(key);
  }

  /** The bytes that the key of a message with these headers stands for; empty if it is text. */
  public static Optional<byte[]> parseBinaryKey(String key, Map<String, String> headers) {
    if (!key.startsWith(HEX_PREFIX) || !HEX_FORMAT.equals(headers.get(KEY_FORMAT_HEADER))) {
      return Optional.empty();
    }
    try {
      return Optional.of(HexFormat.of().parseHex(key, HEX_PREFIX.length(), key.length()))
          .filter(bytes -> toText(bytes).equals(key));
    } catch (IllegalArgumentException _) { // another program kept the header with a new key
      return Optional.empty();
    }
  }

  /** Whether this text may stand for a binary key, whose bytes choose its lane. */
  public static boolean mayBeBinary(String key) {
    return key.startsWith(HEX_PREFIX);
  }
}
