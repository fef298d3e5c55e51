// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.engine.BodySearchText;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A text that is searched for in bodies and headers, exactly or as people type it. Immutable. */
public final class SearchText {
  private static final char FIRST_NON_ASCII = 0x80;

  /** The places at which a layout of JSON may add or remove white space. */
  private static final Pattern BESIDE_PUNCTUATION =
      Pattern.compile("(?<=[{}\\[\\]:,])\\p{javaWhitespace}*|\\p{javaWhitespace}*(?=[{}\\[\\]:,])");

  /** What distinguishes a piece of JSON from a text like {@code 12,50}, whose spaces count. */
  private static final Pattern SIGN_OF_JSON = Pattern.compile("[\"{}\\[\\]]|,\\s\\s");

  private final boolean hasColon;

  /** The parts of the text, between which a match may have any white space. */
  private final List<String> pieces;

  private final boolean ignoresCase;
  private final boolean readsJson;
  private final BodySearchText exactBytes;
  private final List<LenientPrefilter> prefilters;

  /** A range of characters; the end is exclusive. */
  public record Range(int start, int end) {
    static final Range NONE = new Range(0, 0);
  }

  /**
   * @param text not empty
   * @param readsJson whether white space beside JSON's punctuation is ignored, and a body that is
   *     JSON is also searched without its escapes
   */
  public SearchText(String text, boolean ignoresCase, boolean readsJson) {
    this.hasColon = text.contains(":");
    String line = readsJson ? withoutLayout(text) : text;
    this.pieces =
        readsJson && SIGN_OF_JSON.matcher(line).find()
            ? BESIDE_PUNCTUATION.splitAsStream(line).filter(piece -> !piece.isEmpty()).toList()
            : List.of(line);
    this.ignoresCase = ignoresCase;
    this.readsJson = readsJson;
    this.exactBytes = new BodySearchText(text);
    this.prefilters = pieces.stream().distinct().map(LenientPrefilter::new).toList();
  }

  /** Returns a line of laid-out JSON as a compact body has it. */
  public static String withoutLayout(String line) {
    return line.replaceFirst("^ {2,}(?=\\S)", "").replace("\": ", "\":");
  }

  /** Bytes that are no UTF-8 are passed over, so a string within a binary format is found too. */
  public boolean isInBody(byte[] body) {
    if (!ignoresCase && !readsJson) {
      return exactBytes.isIn(body);
    }
    for (LenientPrefilter prefilter : prefilters) {
      if (!prefilter.accepts(body)) {
        return false;
      }
    }
    return locateInBody(new String(body, UTF_8)).isPresent();
  }

  /** Whether the text is a piece of a name, such as a key. */
  public boolean isIn(String name) {
    return locate(name).isPresent();
  }

  /** Whether the text is in the line {@code name: value} of a header, and not only in the name. */
  public boolean isInHeader(String name, String value) {
    return locate(value).isPresent()
        || (hasColon
            && locate(name + ": " + value).filter(match -> match.end > name.length()).isPresent());
  }

  /** Finds the first match, as a range of the stored text. */
  Optional<Range> locateInBody(String body) {
    Optional<Range> asStored = locate(body);
    if (asStored.isPresent() || !readsJson || body.indexOf('\\') < 0) {
      return asStored;
    }
    // Parsing costs the most, so only a body with a match is parsed.
    return locate(JsonText.unescape(body))
        .filter(_ -> JsonText.isValid(body))
        .map(match ->
            new Range(
                JsonText.toStoredIndex(body, match.start),
                JsonText.toStoredIndex(body, match.end)));
  }

  private Optional<Range> locate(String value) {
    char first = foldCase(pieces.getFirst().charAt(0));
    char firstInCapitals = Character.toUpperCase(first);
    for (int at = 0; at < value.length(); at++) {
      char next = value.charAt(at);
      if (next == first
          || next == firstInCapitals
          || (next >= FIRST_NON_ASCII && foldCase(next) == first)) {
        int end = endOfMatchAt(value, at);
        if (end >= 0) {
          return Optional.of(new Range(at, end));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns -1 if no match starts there. */
  private int endOfMatchAt(String value, int start) {
    int at = start;
    for (String piece : pieces) {
      while (at > start && at < value.length() && Character.isWhitespace(value.charAt(at))) {
        at++;
      }
      if (!value.regionMatches(ignoresCase, at, piece, 0, piece.length())) {
        return -1;
      }
      at += piece.length();
    }
    return at;
  }

  static char foldCase(char letter) {
    return Character.toLowerCase(Character.toUpperCase(letter));
  }
}
