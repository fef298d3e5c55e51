// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Makes the characters visible that change the direction of text, and so could reverse the digits
 * that a person reads. Pure.
 */
public final class BidiControls {
  /** Embeddings, overrides and isolates. */
  private static final Pattern CONTROL =
      Pattern.compile("[\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]");

  private BidiControls() {}

  /** Writes each of them as JSON escapes it. */
  public static String escape(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(found -> "\\\\u" + HexFormat.of().toHexDigits(found.group().charAt(0)));
  }
}
