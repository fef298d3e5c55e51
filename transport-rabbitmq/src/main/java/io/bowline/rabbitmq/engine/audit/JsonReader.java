// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON as maps, lists, strings, booleans, longs and doubles. A member that is null is left
 * out. The reader of the AMQP client is deprecated, and fails on an empty object.
 */
final class JsonReader {
  private static final int MOST_LEVELS = 32;

  private final String text;
  private int at;

  private JsonReader(String text) {
    this.text = text;
  }

  /**
   * @throws IllegalArgumentException if the text is not valid JSON
   */
  static @Nullable Object read(String text) {
    return new JsonReader(text).readValue(0);
  }

  private @Nullable Object readValue(int level) {
    require(level < MOST_LEVELS);
    if (consume('{')) {
      Map<String, Object> members = new HashMap<>();
      for (boolean first = true; !consume('}'); first = false) {
        require((first || consume(',')) && consume('"'));
        String name = readString();
        require(consume(':'));
        Object member = readValue(level + 1);
        if (member != null) {
          members.put(name, member);
        }
      }
      return members;
    }
    if (consume('[')) {
      List<@Nullable Object> elements = new ArrayList<>();
      while (!consume(']')) {
        require(elements.isEmpty() || consume(','));
        elements.add(readValue(level + 1));
      }
      return elements;
    }
    return consume('"') ? readString() : readLiteral();
  }

  private String readString() {
    StringBuilder string = new StringBuilder();
    for (char next = readChar(); next != '"'; next = readChar()) {
      string.append(next == '\\' ? unescape(readChar()) : next);
    }
    return string.toString();
  }

  private char unescape(char letter) {
    if (letter == 'u') {
      return (char)
          Integer.parseInt(
              new String(new char[] {readChar(), readChar(), readChar(), readChar()}), 16);
    }
    int control = "bfnrt".indexOf(letter);
    return control < 0 ? letter : "\b\f\n\r\t".charAt(control);
  }

  private @Nullable Object readLiteral() {
    int start = at;
    while (at < text.length() && "+-.0123456789Eaeflnrstu".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
    require(at > start);
    String literal = text.substring(start, at);
    return switch (literal) {
      case "null" -> null;
      case "true", "false" -> Boolean.valueOf(literal);
      default ->
          literal.matches("-?\\d{1,18}") ? (Object) Long.valueOf(literal) : Double.valueOf(literal);
    };
  }

  /** Skips white space, and then this character if it is the next one. */
  private boolean consume(char expected) {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
    boolean found = at < text.length() && text.charAt(at) == expected;
    at += found ? 1 : 0;
    return found;
  }

  private char readChar() {
    require(at < text.length());
    return text.charAt(at++);
  }

  private void require(boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("The answer is no JSON at character " + at);
    }
  }
}
