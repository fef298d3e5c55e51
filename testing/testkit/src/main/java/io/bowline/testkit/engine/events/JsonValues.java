// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.grack.nanojson.JsonArray;
import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import com.grack.nanojson.JsonWriter;
import io.bowline.engine.TextDecoder;
import java.io.CharConversionException;
import java.math.BigDecimal;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The texts, numbers and booleans in a JSON body; none for another format. */
record JsonValues(List<Value> values) {
  /**
   * A value and its path. The path has no indexes, since the order of a set may change.
   *
   * @param index its place among the values of the body
   */
  record Value(String path, String text, int index) {
    /** Returns a copy of the body that has another value in this place. */
    byte[] changeIn(byte[] body) {
      AtomicInteger next = new AtomicInteger();
      Object json = parse(body);
      replaceValues(json, "", (_, value) -> next.getAndIncrement() == index ? other(value) : value);
      return JsonWriter.string(json).getBytes(UTF_8);
    }

    private Object other(Object value) {
      int number = text.equals("1") ? 0 : 1;
      if (text.equals("true") || text.equals("false")) {
        boolean opposite = text.equals("false");
        return value instanceof String ? String.valueOf(opposite) : opposite;
      }
      return value instanceof String ? String.valueOf(number) : number;
    }

    @Override
    public String toString() {
      return path + "=" + text;
    }
  }

  static boolean isJson(byte[] body) {
    Object json = parse(body);
    return json instanceof JsonObject || json instanceof JsonArray;
  }

  static JsonValues of(byte[] body) {
    List<Value> values = new ArrayList<>();
    replaceValues(
        isJson(body) ? parse(body) : null,
        "",
        (path, value) -> {
          String text =
              value instanceof Number
                  ? new BigDecimal(value.toString()).stripTrailingZeros().toPlainString()
                  : normalizeTime(value.toString());
          values.add(new Value(path, text, values.size()));
          return value;
        });
    return new JsonValues(values);
  }

  /** Returns null for another format. Lazy numbers keep all their digits. */
  private static @Nullable Object parse(byte[] body) {
    try {
      return JsonParser.any().withLazyNumbers().from(TextDecoder.decode(body));
    } catch (JsonParserException | CharConversionException _) {
      return null;
    }
  }

  /** Replaces each text, number and boolean by what the function returns for it and its path. */
  private static @Nullable Object replaceValues(
      @Nullable Object json, String path, BiFunction<String, Object, Object> replacement) {
    if (json instanceof JsonObject object) {
      String prefix = path.isEmpty() ? "" : path + ".";
      object.replaceAll((name, member) -> replaceValues(member, prefix + name, replacement));
    } else if (json instanceof JsonArray array) {
      array.replaceAll(element -> replaceValues(element, path, replacement));
    } else if (json != null) {
      return replacement.apply(path, json);
    }
    return json;
  }

  /** Returns a time with an offset as its instant, and any other text as it is. */
  private static String normalizeTime(String text) {
    try {
      return ZonedDateTime.parse(text).toInstant().toString();
    } catch (DateTimeParseException _) {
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
}
