// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.Locale;
import java.util.stream.Collectors;

/** Makes text from users and messages safe for a line of a log or an error. Pure. */
public final class UserText {
  private UserText() {}

  /**
   * Cuts a text, marks the cut with an ellipsis, and writes control characters as Unicode escapes.
   *
   * @param maxLength how many code points are kept
   */
  public static String shown(String text, int maxLength) {
    String start =
        text.codePoints()
            .limit(maxLength)
            .mapToObj(
                point ->
                    Character.isISOControl(point)
                        ? String.format(Locale.ROOT, "\\u%04x", point)
                        : Character.toString(point))
            .collect(Collectors.joining());
    return text.codePointCount(0, text.length()) > maxLength ? start + "…" : start;
  }
}
