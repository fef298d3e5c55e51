// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes every field of an object, at any depth. An event's own {@code equals} would not do: it
 * may be missing, or omit the fields of a superclass.
 */
final class FieldValues {
  /** The objects on the current path, by which a cycle is found. */
  private final Set<Object> parents = Collections.newSetFromMap(new IdentityHashMap<>());

  private FieldValues() {}

  /** The text of each value by its path, such as {@code .lines[0].count}. */
  static Map<String, String> of(Object event) {
    return new FieldValues().describe("", event, false);
  }

  private Map<String, String> describe(String path, @Nullable Object value, boolean isUnordered) {
    if (value == null || !parents.add(value)) {
      return Map.of(path, value == null ? "null" : "a reference to its parent");
    }
    Map<String, String> texts = new LinkedHashMap<>();
    if (value instanceof Optional<?> optional) {
      texts.putAll(describe(path, optional.orElse(null), false));
    } else if (value instanceof Map<?, ?> map) {
      texts.putAll(describe(path, map.entrySet(), true));
    } else if (value instanceof Map.Entry<?, ?> entry) {
      texts.putAll(describe(path + ".key", entry.getKey(), false));
      texts.putAll(describe(path + ".value", entry.getValue(), false));
    } else if (value instanceof Collection<?> collection) {
      List<?> elements = new ArrayList<>(collection);
      if (isUnordered || value instanceof Set<?>) {
        elements.sort(Comparator.comparing(one -> describe("", one, false).toString()));
      }
      texts.put(path, "a collection of " + elements.size());
      for (int i = 0; i < elements.size(); i++) {
        texts.putAll(describe(path + "[" + i + "]", elements.get(i), false));
      }
    } else if (value.getClass().isArray()) {
      texts.putAll(
          describe(
              path,
              IntStream.range(0, Array.getLength(value))
                  .mapToObj(i -> Array.get(value, i))
                  .toList(),
              false));
    } else if (value instanceof Enum<?>
        || value instanceof CharSequence
        || isOfJdk(value.getClass())) {
      texts.put(path, textOf(value));
    } else {
      texts.put(path, "a " + value.getClass().getName());
      addFields(path, value, texts);
    }
    if (extendsCollectionOfJdk(value)) {
      addFields(path, value, texts); // a mapper writes only the elements
    }
    parents.remove(value);
    return texts;
  }

  private static boolean extendsCollectionOfJdk(Object value) {
    return value instanceof ArrayList<?>
        || value instanceof HashSet<?>
        || value instanceof HashMap<?, ?>;
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getClassLoader() == null || type.getName().startsWith("java.");
  }

  /** A time with a zone counts as its instant, since Jackson reads it in UTC. */
  @SuppressWarnings("JavaUtilDate") // events may have one
  private static String textOf(Object value) {
    if (value instanceof OffsetDateTime time) {
      return time.toInstant().toString();
    }
    if (value instanceof ZonedDateTime time) {
      return time.toInstant().toString();
    }
    if (value instanceof Calendar calendar) {
      return calendar.toInstant().toString();
    }
    if (value instanceof Date date) {
      return date.getTime() + " ms";
    }
    return value instanceof CharSequence
        ? "'" + value + "'"
        : value + " (" + value.getClass().getSimpleName() + ")";
  }

  private void addFields(String path, Object owner, Map<String, String> texts) {
    try {
      for (Class<?> type : classesOf(owner)) {
        for (Field field : type.getDeclaredFields()) {
          if (!isIgnored(owner, field)) {
            field.setAccessible(true);
            // A set in a field of a wider type arrives as a list.
            boolean isUnordered = field.getType().isAssignableFrom(Collection.class);
            boolean isHidden = texts.containsKey(path + "." + field.getName());
            String name = (isHidden ? type.getSimpleName() + "." : "") + field.getName();
            texts.putAll(describe(path + "." + name, field.get(owner), isUnordered));
          }
        }
      }
    } catch (ReflectiveOperationException failure) {
      throw new IllegalArgumentException(
          "The fields of " + owner.getClass().getName() + " cannot be read", failure);
    }
  }

  private static List<Class<?>> classesOf(Object owner) {
    return Stream.<Class<?>>iterate(owner.getClass(), type -> !isOfJdk(type), Class::getSuperclass)
        .toList();
  }

  private static boolean isIgnored(Object owner, Field field) throws ReflectiveOperationException {
    if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0
        || field.getName().contains("$")) {
      return true;
    }
    List<AnnotatedElement> members = new ArrayList<>(List.of(field));
    for (Class<?> type : classesOf(owner)) {
      if (annotationValue(type, "JsonIgnoreProperties") instanceof String[] names
          && List.of(names).contains(field.getName())) {
        return true;
      }
      Stream.of(type.getDeclaredMethods())
          .filter(one -> one.getName().matches("(?i)(get|is|set)?" + field.getName()))
          .forEach(members::add);
    }
    for (AnnotatedElement member : members) {
      if (Boolean.TRUE.equals(annotationValue(member, "JsonIgnore"))) {
        return true;
      }
    }
    return Boolean.TRUE.equals(annotationValue(field.getType(), "JsonIgnoreType"));
  }

  /** Finds an annotation by its name, since the test kit does not depend on Jackson. */
  private static @Nullable Object annotationValue(AnnotatedElement place, String name)
      throws ReflectiveOperationException {
    for (Annotation one : place.getAnnotations()) {
      if (one.annotationType().getSimpleName().equals(name)) {
        return one.annotationType().getMethod("value").invoke(one);
      }
    }
    return null;
  }
}
