// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A valid node name for any text: its beginning, for people, and 16 bytes of its digest, which make
 * it unique. Pure.
 */
final class NodeNameEncoder {
  /** The most characters of the text in the name. */
  private static final int MAX_READABLE_CHARS = 40;

  private static final int DIGEST_BYTES = 16;

  private NodeNameEncoder() {}

  /** Returns the node name for a text, such as {@code beans-9af15b336e6a9619928537df30b2e6a2}. */
  static String of(String text) {
    StringBuilder name = new StringBuilder();
    text.chars()
        .limit(MAX_READABLE_CHARS)
        .forEach(letter -> name.append(isSafeCharacter(letter) ? (char) letter : '_'));
    return name.append('-').append(hexDigest(text)).toString();
  }

  /**
   * Whether a character may stay in a node name. Dots may not, since ZooKeeper refuses the names
   * {@code .} and {@code ..}.
   */
  private static boolean isSafeCharacter(int letter) {
    return (letter >= 'a' && letter <= 'z')
        || (letter >= 'A' && letter <= 'Z')
        || (letter >= '0' && letter <= '9')
        || letter == '-';
  }

  private static String hexDigest(String text) {
    try {
      byte[] all = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
      return HexFormat.of().formatHex(Arrays.copyOf(all, DIGEST_BYTES));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java has SHA-256", e);
    }
  }
}
