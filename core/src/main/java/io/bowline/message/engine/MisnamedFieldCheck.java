// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;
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

  /**
   * A class whose properties the mapper sets one by one; for any other, all is empty.
   *
   * @param knownNames the properties that the mapper reads or is told to ignore
   * @param aliases the properties that are read, but are not the name of a field
   * @param ownNames what the class itself reads or writes, such as a computed sum, in lower case
   */
  private record ReadClass(
      List<ReadField> fields, Set<String> knownNames, Set<String> aliases, Set<String> ownNames) {
    static final ReadClass OPAQUE = new ReadClass(List.of(), Set.of(), Set.of(), Set.of());
  }

  /**
   * A field that the mapper sets.
   *
   * @param writtenNames the properties under which the class sends it, which may differ
   * @param isCustom whether the application's own code may read its value
   */
  private record ReadField(
      Field field, String jsonName, List<String> writtenNames, boolean isCustom) {}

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
      map.forEach((key, one) ->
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
      if ((sent instanceof Map || sent instanceof List) && !field.isCustom) {
        compare(message, read(field.field, value), sent, checksPrimitives);
      } else if (!json.containsKey(field.jsonName)) {
        boolean isUnset = JsonBodyCheck.isUnset(value, field.field);
        if (hasOtherSpelling(type, field, isUnset, json)) {
          refuse(
              message,
              value,
              field,
              "in another spelling. Give sender and receiver the same naming strategy, or add"
                  + " @JsonAlias");
        }
        if (checksPrimitives && isUnset && mayHaveRenamedPrimitive(type, field, json)) {
          refuse(
              message,
              value,
              field,
              "perhaps under another name, since it lacks that primitive and has an unknown"
                  + " property of its kind. If the field was renamed, add @JsonAlias; if it may be"
                  + " missing, give it a type that can be null");
        }
      }
    }
  }

  private static boolean hasOtherSpelling(
      ReadClass type, ReadField missing, boolean isUnset, Map<?, ?> json) {
    // A mapper may be set to ignore case.
    return hasUnknownProperty(
        type,
        json,
        (name, data) ->
            name.equalsIgnoreCase(missing.jsonName)
                ? isUnset && !isEmpty(data)
                : withoutStyle(name).equals(withoutStyle(missing.jsonName)));
  }

  private static boolean mayHaveRenamedPrimitive(
      ReadClass type, ReadField missing, Map<?, ?> json) {
    Class<?> held = missing.field.getType();
    Class<?> kind = held == boolean.class ? Boolean.class : Number.class;
    return held.isPrimitive()
        && !maySayZero(type, missing, json)
        && hasUnknownProperty(
            type,
            json,
            (name, data) ->
                kind.isInstance(data)
                    && !isEmpty(data)
                    && (missing.writtenNames.contains(name)
                        || !type.ownNames.contains(toLowerCase(name))));
  }

  /** Whether the body has 0 or false under a name that may be this field's. */
  private static boolean maySayZero(ReadClass type, ReadField missing, Map<?, ?> json) {
    return json.entrySet().stream()
        .filter(one -> one.getValue() != null && isEmpty(one.getValue()))
        .map(one -> one.getKey().toString())
        .anyMatch(name ->
            name.equalsIgnoreCase(missing.jsonName)
                || missing.writtenNames.contains(name)
                || type.aliases.contains(name));
  }

  private static boolean hasUnknownProperty(
      ReadClass type, Map<?, ?> json, BiPredicate<String, Object> matches) {
    return json.entrySet().stream()
        .filter(one -> one.getValue() != null && !type.knownNames.contains(one.getKey()))
        .anyMatch(one -> matches.test(one.getKey().toString(), one.getValue()));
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

  /**
   * A leading underscore is no style: it marks metadata, such as {@code _type} or {@code _links}.
   */
  private static String withoutStyle(String name) {
    return (name.startsWith("_") ? "_" : "") + toLowerCase(name.replace("_", "").replace("-", ""));
  }

  private static String toLowerCase(String name) {
    return name.toLowerCase(Locale.ROOT);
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
    } catch (RuntimeException _) {
      return ReadClass.OPAQUE; // a receiver need not be able to write its class
    }
    Set<String> names = mapping.readProperties().orElse(Set.of(EventFieldMapping.ANY_PROPERTY));
    if (names.contains(EventFieldMapping.ANY_PROPERTY)) {
      return ReadClass.OPAQUE;
    }
    List<ReadField> fields = new ArrayList<>();
    for (Field field : EventFieldMapping.fieldsOf(type).filter(Field::trySetAccessible).toList()) {
      List<String> written = mapping.jsonNamesOf(field.getName());
      Stream.concat(written.stream(), Stream.of(field.getName()))
          .filter(names::contains)
          .findFirst()
          .map(name ->
              new ReadField(field, name, written, mapping.customProperties().contains(name)))
          .ifPresent(fields::add);
    }
    Set<String> aliases = new HashSet<>(names);
    fields.forEach(field -> aliases.remove(field.jsonName));
    return new ReadClass(
        fields,
        Stream.concat(names.stream(), mapping.excludedMembers().stream())
            .collect(Collectors.toSet()),
        aliases,
        Stream.concat(names.stream(), mapping.writtenProperties().keySet().stream())
            .map(MisnamedFieldCheck::toLowerCase)
            .collect(Collectors.toSet()));
  }
}
