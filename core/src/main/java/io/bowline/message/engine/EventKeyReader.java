// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.math.BigInteger;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the key of a declared event from a method or a field. Immutable. */
record EventKeyReader(Class<?> eventClass, String property, AccessibleObject methodOrField) {
  /** The types whose text does not depend on a {@code toString} that a team may change. */
  private static final Set<Class<?>> ALLOWED_KEY_TYPES =
      Set.of(
          String.class,
          UUID.class,
          byte[].class,
          long.class,
          Long.class,
          int.class,
          Integer.class,
          short.class,
          Short.class,
          BigInteger.class);

  /**
   * @throws IllegalArgumentException if the class has no such key
   */
  static EventKeyReader of(Class<?> type, String property) {
    String getter = "get" + Character.toUpperCase(property.charAt(0)) + property.substring(1);
    AccessibleObject member =
        findMethod(type, property)
            .or(() -> findMethod(type, getter))
            .or(() -> findField(type, property))
            .orElseThrow(() ->
                DeclaredEvent.declarationError(
                    type,
                    "it has no component, getter, field or method '%s' for its key: name one of its own, without dots or brackets"
                        .formatted(property)));
    Class<?> result =
        member instanceof Method method ? method.getReturnType() : ((Field) member).getType();
    if (!ALLOWED_KEY_TYPES.contains(result) && !result.isEnum()) {
      throw DeclaredEvent.declarationError(
          type,
          "its key '%s' is a %s: add a method that returns the key as a String, and name that"
              .formatted(property, result.getName()));
    }
    if (!member.trySetAccessible()) {
      throw DeclaredEvent.declarationError(
          type,
          "its key '%s' is not accessible: open its package to io.bowline.core"
              .formatted(property));
    }
    return new EventKeyReader(type, property, member);
  }

  static Optional<AccessibleObject> findMethod(Class<?> type, String name) {
    Stream<Method> methods =
        Stream.concat(
            withSuperclasses(type).flatMap(one -> Stream.of(one.getDeclaredMethods())),
            Stream.of(type.getMethods()));
    return findInstanceMember(
        methods.filter(one -> one.getParameterCount() == 0 && !one.isBridge()), name);
  }

  private static Optional<AccessibleObject> findField(Class<?> type, String name) {
    return findInstanceMember(
        withSuperclasses(type).flatMap(one -> Stream.of(one.getDeclaredFields())), name);
  }

  private static <T extends AccessibleObject & Member>
      Optional<AccessibleObject> findInstanceMember(Stream<T> members, String name) {
    return members
        .filter(one -> one.getName().equals(name) && !Modifier.isStatic(one.getModifiers()))
        .map(AccessibleObject.class::cast)
        .findFirst();
  }

  static Stream<Class<?>> withSuperclasses(Class<?> type) {
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
  }

  /**
   * @throws IllegalArgumentException if the key is null, or its method throws
   */
  Object read(Object event) {
    Object key;
    try {
      key = valueIn(event);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalArgumentException(
          "An event of %s is not sent, since reading its key '%s' failed"
              .formatted(eventClass.getName(), property),
          failure instanceof InvocationTargetException ? failure.getCause() : failure);
    }
    if (key == null) {
      throw new IllegalArgumentException(
          "An event of %s is not sent, since its key '%s' is null, and it would lose its order. If the database generates that value, create the event after the entity is saved"
              .formatted(eventClass.getName(), property));
    }
    return key;
  }

  /** Whether the key is null, or its method fails, as it does for a part that is null. */
  boolean isMissingIn(Object event) {
    try {
      return valueIn(event) == null;
    } catch (ReflectiveOperationException _) {
      return true;
    }
  }

  private @Nullable Object valueIn(Object event) throws ReflectiveOperationException {
    return methodOrField instanceof Method method
        ? method.invoke(event)
        : ((Field) methodOrField).get(event);
  }
}
