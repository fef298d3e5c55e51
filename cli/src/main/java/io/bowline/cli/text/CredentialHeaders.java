// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Hides the values of headers whose names say that they carry credentials. Only for display. */
public final class CredentialHeaders {
  /**
   * Matches the end of a name without its punctuation, as in {@code X-Api-Key} and {@code apiKey}.
   */
  private static final Pattern NAME =
      Pattern.compile(
          "(authorization|authentication|auth|cookie2?|token|bearer|jwt|assertion|password|passwd|secret"
              + "|credentials?|(api|access|secret|private|subscription)key|sessionid)$");

  private static final Pattern PUNCTUATION = Pattern.compile("[^a-z0-9]");

  private CredentialHeaders() {}

  /** The value of a header as it may be shown. */
  public static String shownValue(Map.Entry<String, String> header) {
    String name = PUNCTUATION.matcher(header.getKey().toLowerCase(Locale.ROOT)).replaceAll("");
    return NAME.matcher(name).find() ? "***" : header.getValue();
  }

  /** A line {@code name: value} as it may be shown. */
  public static String shownLine(String line) {
    String[] parts = line.split(": ", 2);
    return parts.length < 2 ? line : parts[0] + ": " + shownValue(Map.entry(parts[0], parts[1]));
  }
}
