// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The texts, numbers and booleans in a JSON body; none for another format. It does not validate the
 * body, which the application's codec has accepted, and so needs no JSON library.
 */
record JsonValues(List<Value> values) {
  /** A text with the colon that makes it a name, a bracket, or a bare word. */
  private static final Pattern TOKEN =
      Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"(\\s*:)?|[{}\\[\\]]|[^\\s,{}\\[\\]\"]+");

  private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|.)");

  /**
   * A value, its path and its range of characters in the body. The path has no indexes, since the
   * order of a set may change.
   */
  record Value(String path, String text, int start, int end) {
    /** Returns a copy of the body that has another value in this place. */
    byte[] changeIn(byte[] body) {
      String other =
          switch (text) {
            case "true" -> "false";
            case "false" -> "true";
            case "1" -> "0";
            default -> "1";
          };
      String json = new String(body, UTF_8);
      return (json.substring(0, start) + other + json.substring(end)).getBytes(UTF_8);
    }

    @Override
    public String toString() {
      return path + "=" + text;
    }
  }

  static boolean isJson(byte[] body) {
    return new String(body, UTF_8).strip().matches("(?s)\\{.*}|\\[.*]");
  }

  static JsonValues of(byte[] body) {
    List<Value> values = new ArrayList<>();
    Deque<String> parents = new ArrayDeque<>();
    String path = "";
    Matcher token = TOKEN.matcher(isJson(body) ? new String(body, UTF_8) : "");
    while (token.find()) {
      String text = token.group();
      if (token.group(2) != null) {
        path =
            (parents.element().isEmpty() ? "" : parents.element() + ".") + unescape(token.group(1));
      } else if (token.group(1) != null) {
        values.add(
            new Value(path, normalizeTime(unescape(token.group(1))), token.start(1), token.end(1)));
      } else if (text.equals("{") || text.equals("[")) {
        parents.push(path);
      } else if (text.equals("}") || text.equals("]")) {
        path = parents.pop();
      } else if (!text.equals("null")) {
        values.add(
            new Value(
                path,
                text.matches("-?\\d.*")
                    ? new BigDecimal(text).stripTrailingZeros().toPlainString()
                    : text,
                token.start(),
                token.end()));
      }
    }
    return new JsonValues(values);
  }

  /** Returns a time with an offset as its instant, and any other text as it is. */
  private static String normalizeTime(String text) {
    try {
      return ZonedDateTime.parse(text).toInstant().toString();
    } catch (DateTimeParseException noTime) {
      return text;
    }
  }

  Set<String> paths() {
    return values.stream().map(Value::path).collect(Collectors.toSet());
  }

  /**
   * The values that another body has neither at their path nor, after a renaming, at a new one.
   *
   * @param mayBeRenamed false for a value that can be at a new path only by coincidence
   */
  List<Value> missingIn(JsonValues other, Predicate<Value> mayBeRenamed) {
    Set<String> paths = paths();
    List<String> unmatched = new ArrayList<>(other.values.stream().map(Value::toString).toList());
    List<String> renamed = new ArrayList<>();
    other.values.stream()
        .filter(one -> !paths.contains(one.path))
        .forEach(one -> renamed.add(one.text));
    List<Value> missing = new ArrayList<>();
    for (Value value : values) {
      if (!unmatched.remove(value.toString())
          && !(mayBeRenamed.test(value) && renamed.remove(value.text))) {
        missing.add(value);
      }
    }
    return missing;
  }

  /** Decodes a string, since editors and mappers differ in the characters that they escape. */
  private static String unescape(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(decodeEscape(found.group(1))));
  }

  private static String decodeEscape(String code) {
    if (code.matches("u.{4}")) {
      return Character.toString(Integer.parseInt(code.substring(1), 16));
    }
    return "bfnrt".contains(code) ? ("\\" + code).translateEscapes() : code;
  }
}
