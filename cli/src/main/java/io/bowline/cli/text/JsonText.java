// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.util.HexFormat;

/** Reads JSON as text, so that its numbers and strings stay exactly as they are stored. */
final class JsonText {
  /** A deeper document is treated as plain text. */
  private static final int MAX_DEPTH = 64;

  static final String ESCAPE_LETTERS = "\"\\/bfnrt";
  static final String ESCAPED_CHARS = "\"\\/\b\f\n\r\t";
  private static final int UNICODE_ESCAPE_LENGTH = 6;

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  private JsonText() {}

  /** Whether a text is one JSON value that is not nested too deeply. */
  static boolean isValid(String text) {
    try (JsonParser parser = PARSERS.createParser(text)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren();
      return parser.nextToken() == null;
    } catch (IOException invalid) {
      return false;
    }
  }

  /** Replaces each escape by its character. Anything else stays, also a wrong escape. */
  static String unescape(String json) {
    StringBuilder plain = new StringBuilder(json.length());
    int from = 0;
    for (int at = json.indexOf('\\'); at >= 0; at = json.indexOf('\\', from)) {
      int length = lengthOfCharAt(json, at);
      plain.append(json, from, at);
      plain.append(
          switch (length) {
            case 1 -> '\\';
            case 2 -> ESCAPED_CHARS.charAt(ESCAPE_LETTERS.indexOf(json.charAt(at + 1)));
            default -> (char) HexFormat.fromHexDigits(json, at + 2, at + length);
          });
      from = at + length;
    }
    return plain.append(json, from, json.length()).toString();
  }

  /** Converts an index in the {@linkplain #unescape unescaped} text to one in the stored text. */
  static int toStoredIndex(String json, int unescapedIndex) {
    int at = 0;
    for (int i = 0; i < unescapedIndex; i++) {
      at += lengthOfCharAt(json, at);
    }
    return at;
  }

  private static int lengthOfCharAt(String json, int at) {
    if (json.charAt(at) != '\\' || at + 1 == json.length()) {
      return 1;
    }
    if (json.charAt(at + 1) != 'u') {
      return ESCAPE_LETTERS.indexOf(json.charAt(at + 1)) < 0 ? 1 : 2;
    }
    for (int i = at + 2; i < at + UNICODE_ESCAPE_LENGTH; i++) {
      if (i == json.length() || !HexFormat.isHexDigit(json.charAt(i))) {
        return 1;
      }
    }
    return UNICODE_ESCAPE_LENGTH;
  }

  /**
   * Lays out valid JSON with one member or element on each line. Only white space changes.
   *
   * @param from the index of the first character that is laid out
   * @param to the index after the last one
   * @param mark a range of the text, which is moved along with its characters
   */
  static Marked layOut(String json, int from, int to, SearchText.Range mark) {
    StringBuilder out = new StringBuilder();
    int markStart = 0;
    int markEnd = 0;
    int depth = 0;
    boolean inString = false;
    boolean escaped = false;
    char previous = ' ';
    for (int at = 0; at < to; at++) {
      char next = json.charAt(at);
      boolean isSpace = !inString && next <= ' ';
      String gap = "";
      if (inString) {
        inString = escaped || next != '"';
        escaped = !escaped && next == '\\';
      } else if (!isSpace) {
        boolean afterOpening = previous == '{' || previous == '[';
        boolean closes = next == '}' || next == ']';
        depth += (afterOpening ? 1 : 0) - (closes ? 1 : 0);
        if (at > from && (previous == ',' || afterOpening != closes)) {
          gap = "\n" + "  ".repeat(depth);
        } else if (previous == ':') {
          gap = " ";
        }
        inString = next == '"';
        previous = next;
      }
      if (at >= from) {
        out.append(gap);
        markStart = at == mark.start() ? out.length() : markStart;
        if (!isSpace) {
          out.append(next);
        }
        markEnd = at >= mark.start() && at < mark.end() ? out.length() : markEnd;
      }
    }
    return new Marked(out.toString(), new SearchText.Range(Math.min(markStart, markEnd), markEnd));
  }

  /** A text with a marked range. */
  record Marked(String text, SearchText.Range mark) {}
}
