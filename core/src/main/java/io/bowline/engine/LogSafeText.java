// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes text from users and messages safe for a line of a log or an error. Pure. */
public final class LogSafeText {
  private static final int MAX_LISTED_ITEMS = 10;

  /** In code points. It is above the 255 that brokers and stores allow for most names. */
  private static final int MAX_NAME_LENGTH = 300;

  /** In code points. */
  private static final int MAX_TEXT_LENGTH = 2_000;

  private LogSafeText() {}

  /** A topic, key, id, type or other name, cut and {@linkplain #escape escaped}. */
  public static String formatName(@Nullable Object name) {
    return truncateAndEscape(String.valueOf(name), MAX_NAME_LENGTH);
  }

  /** A sentence that may have several names in it, cut and {@linkplain #escape escaped}. */
  public static String formatText(@Nullable Object text) {
    return truncateAndEscape(String.valueOf(text), MAX_TEXT_LENGTH);
  }

  /**
   * The failure itself, or a copy if its message or that of a cause must be cut or escaped. Only
   * for logging.
   */
  public static Throwable escapeFailure(Throwable failure) {
    return LogSafeFailure.of(failure);
  }

  /** The first ten items in brackets, each as a name, and the number of the others. */
  public static String formatList(List<?> items) {
    int more = items.size() - MAX_LISTED_ITEMS;
    return items.stream()
        .limit(MAX_LISTED_ITEMS)
        .map(LogSafeText::formatName)
        .collect(Collectors.joining(", ", "[", more > 0 ? " and " + more + " more]" : "]"));
  }

  /**
   * Cuts a text, marks the cut with an ellipsis, and {@linkplain #escape escapes} control
   * characters.
   *
   * @param maxLength how many code points are kept
   */
  public static String truncateAndEscape(String text, int maxLength) {
    return text.codePointCount(0, text.length()) > maxLength
        ? escape(text.substring(0, text.offsetByCodePoints(0, maxLength))) + "…"
        : escape(text);
  }

  /** Writes control characters like {@code \x0a}, and null as {@code null}. */
  public static String escape(@Nullable Object value) {
    String text = String.valueOf(value);
    StringBuilder shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (Character.isISOControl(next)) {
        shown.append(String.format(Locale.ROOT, "\\x%02x", (int) next));
      } else {
        shown.append(next);
      }
    }
    return shown.toString();
  }
}
