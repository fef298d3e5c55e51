// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a decoded value with its JSON, to find a field that the sender has sent under another
 * name, which a mapper leaves null or 0. A field that is merely missing is no evidence, since it
 * may be new, and a sender may leave out nulls and zeros. Thread-safe.
 */
public final class MisnamedFieldCheck {
  private final Function<Class<?>, EventFieldMapping> introspector;
  private final Function<byte[], Optional<Object>> parser;
  private final boolean requiresPrimitives;
  private final Map<Class<?>, ReadClass> classes = new ConcurrentHashMap<>();

  /** A class whose properties the mapper sets one by one; for any other, the lists are empty. */
  private record ReadClass(
      List<ReadField> fields, Set<String> readNames, Set<String> ignoredNames) {
    static final ReadClass OPAQUE = new ReadClass(List.of(), Set.of(), Set.of());
  }

  private record ReadField(Field field, String jsonName) {}

  /**
   * Creates the check for one mapper.
   *
   * @param parser turns a body into maps, lists and scalars; empty if it cannot
   * @param requiresPrimitives false if the application accepts a missing primitive as 0
   */
  public MisnamedFieldCheck(
      Function<Class<?>, EventFieldMapping> introspector,
      Function<byte[], Optional<Object>> parser,
      boolean requiresPrimitives) {
    this.introspector = introspector;
    this.parser = parser;
    this.requiresPrimitives = requiresPrimitives;
  }

  /** Throws {@link Undecodable} if the value lacks data that the message has under another name. */
  public void check(Received message, Object value) {
    boolean checksPrimitives =
        requiresPrimitives && DeclaredEvent.ifValid(value.getClass()).isPresent();
    parser.apply(message.body()).ifPresent(json -> compare(message, value, json, checksPrimitives));
  }

  private void compare(
      Received message, @Nullable Object value, @Nullable Object json, boolean checksPrimitives) {
    if (value == null || !(json instanceof Map || json instanceof List)) {
      return;
    }
    if (value instanceof Optional<?> optional) {
      compare(message, optional.orElse(null), json, checksPrimitives);
    } else if (json instanceof List<?> elements) {
      List<?> values = elementsOf(value);
      for (int i = 0; values.size() == elements.size() && i < values.size(); i++) {
        compare(message, values.get(i), elements.get(i), checksPrimitives);
      }
    } else if (value instanceof Map<?, ?> map) {
      map.forEach(
          (key, one) ->
              compare(message, one, ((Map<?, ?>) json).get(String.valueOf(key)), checksPrimitives));
    } else {
      compareFields(message, value, (Map<?, ?>) json, checksPrimitives);
    }
  }

  private static List<?> elementsOf(Object value) {
    if (value instanceof Object[] array) {
      return Arrays.asList(array);
    }
    return value instanceof List<?> list ? new ArrayList<>(list) : List.of();
  }

  private void compareFields(
      Received message, Object value, Map<?, ?> json, boolean checksPrimitives) {
    ReadClass type = classes.computeIfAbsent(value.getClass(), this::introspect);
    for (ReadField field : type.fields) {
      Object sent = json.get(field.jsonName);
      if (sent instanceof Map || sent instanceof List) {
        compare(message, read(field.field, value), sent, checksPrimitives);
      } else if (!json.containsKey(field.jsonName)) {
        boolean isUnset = JsonBodyCheck.isUnset(value, field.field);
        json.forEach(
            (name, data) -> {
              if (data != null
                  && !type.readNames.contains(name)
                  && !type.ignoredNames.contains(name)) {
                findProblem(field, isUnset, name.toString(), data, checksPrimitives)
                    .ifPresent(problem -> refuse(message, value, field, problem));
              }
            });
      }
    }
  }

  /** Judges an unknown property of a body that lacks a field. */
  private static Optional<String> findProblem(
      ReadField missing, boolean isUnset, String name, Object data, boolean checksPrimitives) {
    boolean isLost = isUnset && !isEmpty(data);
    // A mapper may be set to ignore case.
    if (name.equalsIgnoreCase(missing.jsonName)
        ? isLost
        : withoutStyle(name).equals(withoutStyle(missing.jsonName))) {
      return Optional.of(
          "in another spelling. Give sender and receiver the same naming strategy, or add"
              + " @JsonAlias");
    }
    Class<?> type = missing.field.getType();
    boolean fits = type == boolean.class ? data instanceof Boolean : data instanceof Number;
    return checksPrimitives && isLost && type.isPrimitive() && fits
        ? Optional.of(
            "perhaps under another name, since it lacks that primitive and has an unknown property"
                + " of its kind. If the field was renamed, add @JsonAlias; if it may be missing,"
                + " give it a type that can be null")
        : Optional.empty();
  }

  /** Names nothing of the body. */
  private static void refuse(Received message, Object value, ReadField field, String problem) {
    throw new Undecodable(
        message,
        "no %s: the body has '%s' %s"
            .formatted(value.getClass().getName(), field.jsonName, problem));
  }

  private static boolean isEmpty(Object data) {
    return data instanceof Number number
        ? number.doubleValue() == 0
        : List.of(false, "", List.of(), Map.of()).contains(data);
  }

  private static String withoutStyle(String name) {
    return name.replace("_", "").replace("-", "").toLowerCase(Locale.ROOT);
  }

  private static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible); // it was made accessible
    }
  }

  private ReadClass introspect(Class<?> type) {
    if (type.getName().startsWith("java.")) {
      return ReadClass.OPAQUE;
    }
    EventFieldMapping mapping;
    try {
      mapping = introspector.apply(type);
    } catch (RuntimeException unwritable) {
      return ReadClass.OPAQUE; // a receiver need not be able to write its class
    }
    Set<String> names = mapping.readProperties().orElse(Set.of(EventFieldMapping.ANY_PROPERTY));
    if (names.contains(EventFieldMapping.ANY_PROPERTY)) {
      return ReadClass.OPAQUE;
    }
    List<ReadField> fields = new ArrayList<>();
    for (Field field : EventFieldMapping.fieldsOf(type).filter(Field::trySetAccessible).toList()) {
      Stream.concat(mapping.jsonNamesOf(field.getName()).stream(), Stream.of(field.getName()))
          .filter(names::contains)
          .findFirst()
          .ifPresent(name -> fields.add(new ReadField(field, name)));
    }
    return new ReadClass(fields, names, mapping.excludedMembers());
  }
}
