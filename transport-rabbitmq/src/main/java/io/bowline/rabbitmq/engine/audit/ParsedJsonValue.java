// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A part of a JSON document, as maps, lists, strings, booleans and numbers.
 *
 * @param value null if the document does not have this part
 */
record ParsedJsonValue(@Nullable Object value) {
  /**
   * @throws IllegalArgumentException if the text is not valid JSON
   */
  static ParsedJsonValue parse(String json) {
    try {
      return new ParsedJsonValue(JsonParser.any().from(json));
    } catch (JsonParserException | StackOverflowError _) { // the parser has no limit of depth
      throw new IllegalArgumentException("The answer is no JSON");
    }
  }

  ParsedJsonValue get(String member) {
    return new ParsedJsonValue(value instanceof Map<?, ?> members ? members.get(member) : null);
  }

  /**
   * @throws IllegalArgumentException if this is no string
   */
  String text() {
    if (value instanceof String text) {
      return text;
    }
    throw new IllegalArgumentException("The answer lacks an expected string");
  }

  /**
   * @throws IllegalArgumentException if this is no array
   */
  Stream<ParsedJsonValue> elements() {
    if (value instanceof List<?> elements) {
      return elements.stream().map(ParsedJsonValue::new);
    }
    throw new IllegalArgumentException("The answer lacks an expected array");
  }

  /**
   * The members of a JSON object that are not null. Empty for any other value, since RabbitMQ
   * writes some empty objects as arrays.
   */
  Map<String, Object> members() {
    Map<String, Object> copy = new HashMap<>();
    if (value instanceof Map<?, ?> members) {
      members.forEach((name, member) -> copy.put(String.valueOf(name), member));
    }
    copy.values().removeIf(Objects::isNull);
    return copy;
  }

  String textOrEmpty() {
    return value instanceof String text ? text : "";
  }

  boolean isTrue() {
    return Boolean.TRUE.equals(value);
  }
}
