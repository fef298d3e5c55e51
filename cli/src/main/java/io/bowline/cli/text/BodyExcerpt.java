// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import io.bowline.engine.Plural;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The part of a text body that has the match of a search, or else its beginning. JSON is laid out.
 *
 * @param text begins or ends with an ellipsis where the body goes on
 * @param match the match within this text; empty if there is none
 * @param description says what is shown: {@code JSON, 9000 bytes, a part}
 */
public record BodyExcerpt(String text, SearchText.Range match, String description) {

  /**
   * Cuts the excerpt; empty if the body is not text.
   *
   * @param maxChars how many characters of the stored body are shown
   */
  public static Optional<BodyExcerpt> of(byte[] body, @Nullable SearchText searched, int maxChars) {
    BodyText whole = BodyText.of(body, body.length);
    if (!whole.isText()) {
      return Optional.empty();
    }
    String text = whole.shown();
    SearchText.Range match =
        searched == null
            ? SearchText.Range.NONE
            : searched.locateInBody(text).orElse(SearchText.Range.NONE);
    int from = match.end() <= maxChars ? 0 : startOfChar(text, match.start() - maxChars / 4);
    int to = startOfChar(text, from + maxChars);
    String stripped = text.stripLeading();
    boolean isJson =
        (stripped.startsWith("{") || stripped.startsWith("[")) && JsonText.isValid(text);
    JsonText.Marked part =
        isJson
            ? JsonText.layOut(text, from, to, match)
            : new JsonText.Marked(
                text.substring(from, to),
                new SearchText.Range(
                    Math.min(match.start(), to) - from, Math.min(match.end(), to) - from));
    String before = from > 0 ? "…" : "";
    String after = to < text.length() ? "…" : "";
    return Optional.of(
        new BodyExcerpt(
            before + part.text() + after,
            new SearchText.Range(
                before.length() + part.mark().start(), before.length() + part.mark().end()),
            "%s, %s%s"
                .formatted(
                    isJson ? "JSON" : "text",
                    Plural.of(body.length, "byte"),
                    to - from < text.length() ? ", a part" : "")));
  }

  /** Returns the nearest index within the text that does not split a surrogate pair. */
  private static int startOfChar(String text, int index) {
    int at = Math.clamp(index, 0, text.length());
    return at < text.length() && Character.isLowSurrogate(text.charAt(at)) ? at - 1 : at;
  }
}
