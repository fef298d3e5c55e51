// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.BodySearchText;
import java.util.Optional;

/** A text that is searched for in bodies and headers, exactly or as people type it. Immutable. */
public final class SearchText {
  private static final char FIRST_NON_ASCII = 0x80;

  private final String text;
  private final boolean ignoresCase;
  private final boolean readsJsonEscapes;
  private final BodySearchText exactBytes;
  private final LenientPrefilter prefilter;

  /** A range of characters; the end is exclusive. */
  public record Range(int start, int end) {
    static final Range NONE = new Range(0, 0);
  }

  /**
   * @param text not empty
   * @param readsJsonEscapes whether a body that is JSON is also searched without its escapes
   */
  public SearchText(String text, boolean ignoresCase, boolean readsJsonEscapes) {
    this.text = text;
    this.ignoresCase = ignoresCase;
    this.readsJsonEscapes = readsJsonEscapes;
    this.exactBytes = new BodySearchText(text);
    this.prefilter = new LenientPrefilter(text);
  }

  /** Bytes that are no UTF-8 are passed over, so a string within a binary format is found too. */
  public boolean isInBody(byte[] body) {
    return (ignoresCase || readsJsonEscapes)
        ? prefilter.accepts(body) && locateInBody(new String(body, UTF_8)).isPresent()
        : exactBytes.isIn(body);
  }

  public boolean isIn(String value) {
    return indexIn(value) >= 0;
  }

  /** Finds the first match, as a range of the stored text. */
  Optional<Range> locateInBody(String body) {
    int at = indexIn(body);
    if (at >= 0) {
      return Optional.of(new Range(at, at + text.length()));
    }
    if (!readsJsonEscapes || body.indexOf('\\') < 0) {
      return Optional.empty();
    }
    at = indexIn(JsonText.unescape(body));
    // Parsing costs the most, so only a body with a match is parsed.
    return at < 0 || !JsonText.isValid(body)
        ? Optional.empty()
        : Optional.of(
            new Range(
                JsonText.toStoredIndex(body, at),
                JsonText.toStoredIndex(body, at + text.length())));
  }

  private int indexIn(String value) {
    if (!ignoresCase) {
      return value.indexOf(text);
    }
    char first = foldCase(text.charAt(0));
    char firstInCapitals = Character.toUpperCase(first);
    int last = value.length() - text.length();
    for (int at = 0; at <= last; at++) {
      char next = value.charAt(at);
      if ((next == first
              || next == firstInCapitals
              || (next >= FIRST_NON_ASCII && foldCase(next) == first))
          && value.regionMatches(true, at, text, 0, text.length())) {
        return at;
      }
    }
    return -1;
  }

  static char foldCase(char letter) {
    return Character.toLowerCase(Character.toUpperCase(letter));
  }
}
