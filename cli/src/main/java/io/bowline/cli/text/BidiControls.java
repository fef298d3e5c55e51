// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the characters visible that change the direction of text, and so could reverse the digits
 * that a person reads. Pure.
 */
public final class BidiControls {
  /** Embeddings, overrides and isolates. */
  private static final Pattern CONTROL =
      Pattern.compile("[\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]");

  /** What {@link #escape} writes, and the escape of any other control character. */
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\(?:u202[a-e]|u206[6-9]|x\\p{XDigit}{2})");

  private BidiControls() {}

  /** Writes each of them as JSON escapes it. */
  public static String escape(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(found -> "\\\\u" + HexFormat.of().toHexDigits(found.group().charAt(0)));
  }

  /** Restores the characters that commands and pages show as escapes, {@code \x0a} among them. */
  public static String unescape(String shown) {
    return ESCAPE
        .matcher(shown)
        .replaceAll(found ->
            Matcher.quoteReplacement(
                Character.toString(HexFormat.fromHexDigits(found.group().substring(2)))));
  }
}
