// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads JSON as maps, lists and strings; a number, {@code true} or {@code null} stays its text. The
 * reader of the AMQP client is deprecated, and fails on an empty object.
 */
final class JsonReader {
  private static final int MOST_LEVELS = 32;

  private final String text;
  private int at;

  private JsonReader(String text) {
    this.text = text;
  }

  /**
   * @throws IllegalArgumentException if it is no JSON
   */
  static Object read(String text) {
    return new JsonReader(text).value(0);
  }

  private Object value(int level) {
    require(level < MOST_LEVELS);
    if (skips('{')) {
      Map<String, Object> members = new HashMap<>();
      for (boolean first = true; !skips('}'); first = false) {
        require((first || skips(',')) && skips('"'));
        String name = string();
        require(skips(':'));
        members.put(name, value(level + 1));
      }
      return members;
    }
    if (skips('[')) {
      List<Object> elements = new ArrayList<>();
      while (!skips(']')) {
        require(elements.isEmpty() || skips(','));
        elements.add(value(level + 1));
      }
      return elements;
    }
    return skips('"') ? string() : literal();
  }

  private String string() {
    StringBuilder string = new StringBuilder();
    for (char next = next(); next != '"'; next = next()) {
      string.append(next == '\\' ? escaped(next()) : next);
    }
    return string.toString();
  }

  private char escaped(char letter) {
    if (letter == 'u') {
      return (char) Integer.parseInt(new String(new char[] {next(), next(), next(), next()}), 16);
    }
    int control = "bfnrt".indexOf(letter);
    return control < 0 ? letter : "\b\f\n\r\t".charAt(control);
  }

  private String literal() {
    int start = at;
    while (at < text.length() && "+-.0123456789Eaeflnrstu".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
    require(at > start);
    return text.substring(start, at);
  }

  /** Passes white space, and this character if it is the next one. */
  private boolean skips(char expected) {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
    boolean found = at < text.length() && text.charAt(at) == expected;
    at += found ? 1 : 0;
    return found;
  }

  private char next() {
    require(at < text.length());
    return text.charAt(at++);
  }

  private void require(boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("The answer is no JSON at character " + at);
    }
  }
}
