// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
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

  /** A value and its path, which has no indexes, since the order of a set may change. */
  record Value(String path, String text) {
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
        path = (parents.element().isEmpty() ? "" : parents.element() + ".") + token.group(1);
      } else if (token.group(1) != null) {
        values.add(new Value(path, token.group(1)));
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
                    : text));
      }
    }
    return new JsonValues(values);
  }

  Set<String> paths() {
    return values.stream().map(Value::path).collect(Collectors.toSet());
  }

  /** The values that another body has neither at their path nor, after a renaming, at a new one. */
  List<Value> missingIn(JsonValues other) {
    Set<String> paths = paths();
    List<Value> unmatched = new ArrayList<>(other.values);
    List<String> renamed = new ArrayList<>();
    other.values.stream()
        .filter(one -> !paths.contains(one.path))
        .forEach(one -> renamed.add(one.text));
    List<Value> missing = new ArrayList<>();
    for (Value value : values) {
      if (!unmatched.remove(value) && !renamed.remove(value.text)) {
        missing.add(value);
      }
    }
    return missing;
  }
}
