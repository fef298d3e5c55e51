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
  private static final int MAX_NESTING_DEPTH = 32;

  private final String text;
  private int position;

  private JsonReader(String text) {
    this.text = text;
  }

  /**
   * @throws IllegalArgumentException if the text is not valid JSON
   */
  static @Nullable Object read(String text) {
    return new JsonReader(text).readValue(0);
  }

  private @Nullable Object readValue(int nestingDepth) {
    requireValidJson(nestingDepth < MAX_NESTING_DEPTH);
    if (tryConsume('{')) {
      Map<String, Object> members = new HashMap<>();
      for (boolean first = true; !tryConsume('}'); first = false) {
        requireValidJson((first || tryConsume(',')) && tryConsume('"'));
        String name = readString();
        requireValidJson(tryConsume(':'));
        Object member = readValue(nestingDepth + 1);
        if (member != null) {
          members.put(name, member);
        }
      }
      return members;
    }
    if (tryConsume('[')) {
      List<@Nullable Object> elements = new ArrayList<>();
      while (!tryConsume(']')) {
        requireValidJson(elements.isEmpty() || tryConsume(','));
        elements.add(readValue(nestingDepth + 1));
      }
      return elements;
    }
    return tryConsume('"') ? readString() : readLiteral();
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
    int start = position;
    while (position < text.length()
        && "+-.0123456789Eaeflnrstu".indexOf(text.charAt(position)) >= 0) {
      position++;
    }
    requireValidJson(position > start);
    String literal = text.substring(start, position);
    return switch (literal) {
      case "null" -> null;
      case "true", "false" -> Boolean.valueOf(literal);
      default ->
          literal.matches("-?\\d{1,18}") ? (Object) Long.valueOf(literal) : Double.valueOf(literal);
    };
  }

  /** Skips white space, and then this character if it is the next one. */
  private boolean tryConsume(char expected) {
    while (position < text.length() && Character.isWhitespace(text.charAt(position))) {
      position++;
    }
    boolean found = position < text.length() && text.charAt(position) == expected;
    position += found ? 1 : 0;
    return found;
  }

  private char readChar() {
    requireValidJson(position < text.length());
    return text.charAt(position++);
  }

  private void requireValidJson(boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("The answer is no JSON at character " + position);
    }
  }
}
