// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.util.HexFormat;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Treats JSON as text, so that its numbers and strings stay exactly as they are stored. A search
 * marks characters inside strings, whose positions no parser reports.
 */
final class JsonText {
  /** A deeper document is treated as plain text. */
  private static final int MAX_DEPTH = 64;

  static final String ESCAPE_LETTERS = "\"\\/bfnrt";
  static final String ESCAPED_CHARS = "\"\\/\b\f\n\r\t";
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|([" + Pattern.quote(ESCAPE_LETTERS) + "]))");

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
    } catch (IOException _) {
      return false;
    }
  }

  /** Replaces each escape by its character. Anything else stays, also a wrong escape. */
  static String unescape(String json) {
    return ESCAPE.matcher(json).replaceAll(escape -> Matcher.quoteReplacement(decode(escape)));
  }

  private static String decode(MatchResult escape) {
    return Character.toString(
        escape.group(1) != null
            ? HexFormat.fromHexDigits(escape.group(1))
            : ESCAPED_CHARS.charAt(ESCAPE_LETTERS.indexOf(escape.group(2))));
  }

  /** Converts an index in the {@linkplain #unescape unescaped} text to one in the stored text. */
  static int toStoredIndex(String json, int unescapedIndex) {
    int at = unescapedIndex;
    Matcher escape = ESCAPE.matcher(json);
    while (escape.find() && escape.start() < at) {
      at += escape.group().length() - 1;
    }
    return at;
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
