// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Why a letter failed, without what differs from message to message. Pure.
 *
 * @param reason with {@code #} for each word that has a digit, as most ids and amounts do
 */
record DeadLetterCause(String exception, String reason) {
  private static final int MAX_REASON_CHARS = 200;
  private static final int MAX_EXAMPLE_CHARS = 300;
  private static final int MAX_EXCEPTION_CHARS = 250;
  private static final int ID_BYTES = 6;

  static DeadLetterCause of(Received letter) {
    String exception = letter.headers().getOrDefault(DeadLetterHeaders.EXCEPTION, "");
    String reason = letter.headers().getOrDefault(DeadLetterHeaders.REASON, "");
    return new DeadLetterCause(
        truncate(exception, MAX_EXCEPTION_CHARS),
        truncate(maskWordsWithDigits(reason), MAX_REASON_CHARS));
  }

  /** The beginning of a letter's reason, with its digits. */
  static String exampleReasonOf(Received letter) {
    return truncate(letter.headers().getOrDefault(DeadLetterHeaders.REASON, ""), MAX_EXAMPLE_CHARS);
  }

  private static String maskWordsWithDigits(String reason) {
    StringBuilder shown = new StringBuilder();
    int at = 0;
    while (at < reason.length() && shown.length() <= MAX_REASON_CHARS) {
      int end = at;
      boolean hasDigit = false;
      for (; end < reason.length() && isWordCharacter(reason.charAt(end)); end++) {
        hasDigit |= Character.isDigit(reason.charAt(end));
      }
      end = Math.max(end, at + 1);
      shown.append(hasDigit ? "#" : reason.substring(at, end));
      at = end;
    }
    return shown.toString();
  }

  /**
   * Whether a character belongs to a word of the failure's reason. Only ASCII counts, so that a
   * sentence in a script without spaces, such as Chinese, is not masked as one word.
   */
  private static boolean isWordCharacter(char c) {
    return c == '-' || c == '_' || (c < 128 && Character.isLetterOrDigit(c));
  }

  private static String truncate(String text, int maxChars) {
    if (text.length() <= maxChars) {
      return text;
    }
    return text.substring(
        0, Character.isLowSurrogate(text.charAt(maxChars)) ? maxChars - 1 : maxChars);
  }

  /**
   * The id of this cause. It is a cryptographic digest, since a discard by cause must not hit
   * another cause.
   */
  String id() {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest((exception + "\n" + reason).getBytes(UTF_8));
      return HexFormat.of().formatHex(digest, 0, ID_BYTES);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("Every JVM has SHA-256", impossible);
    }
  }

  /** Whether the name is this cause's id, or its exception with or without the package. */
  boolean matchesName(String name) {
    return exception.equals(name)
        || exception.endsWith("." + name)
        || exception.endsWith("$" + name)
        || (name.length() == 2 * ID_BYTES && id().equals(name));
  }
}
