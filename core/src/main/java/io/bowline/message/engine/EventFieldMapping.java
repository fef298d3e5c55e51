// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Received;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the fields of an event, or of a value in it, with what a JSON mapper writes. Immutable.
 *
 * @param writtenProperties the names in Java of the properties that the mapper can write
 * @param excludedMembers the fields and methods that the application has excluded from the mapping
 */
public record EventFieldMapping(
    Class<?> type, Set<String> writtenProperties, Set<String> excludedMembers) {
  private static final Logger log = LoggerFactory.getLogger(EventFieldMapping.class);

  private static final String UNWRITTEN_FIELDS_ADVICE =
      "Make that class a record, or give each field a getter, @JsonProperty or @JsonIgnore";

  /**
   * Thrown through the mapper for an event that would lose fields. Its message contains nothing of
   * the event's value.
   */
  public static final class Unwritable extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public Unwritable(String message) {
      super(message);
    }
  }

  /**
   * Whether the missing key of a decoded event shows that the body was of another type. If the
   * message names its type, or bodies never have the key, all other fields must be missing too.
   */
  public boolean isMissingKeyAnError(Received message, Object event, String keyProperty) {
    return isWrittenToBody(keyProperty)
        ? message.type().isEmpty() || fieldsOf(type).allMatch(one -> isUnset(event, one))
        : excludedMembers.isEmpty() && areOtherFieldsUnset(event, keyProperty);
  }

  private boolean isWrittenToBody(String field) {
    return writtenProperties.contains(field)
        && !isExcluded(field)
        && fieldsOf(type).anyMatch(one -> one.getName().equals(field));
  }

  /**
   * The error for a class whose data would be lost; empty if it may be written. Only a certain loss
   * is refused: the mapper writes nothing at all, or nothing that could stand for an argument of
   * the constructor. Other unwritten fields with an accessor are logged.
   */
  public Optional<String> findDataLoss() {
    List<Field> unwritten =
        fieldsOf(type)
            .filter(one -> !isWritten(one) && !isExcluded(one.getName()))
            .filter(one -> writtenProperties.isEmpty() || (!type.isRecord() && hasAccessor(one)))
            .toList();
    List<String> names = unwritten.stream().map(Field::getName).toList();
    if (unwritten.stream()
        .anyMatch(
            one ->
                writtenProperties.isEmpty()
                    || (isConstructorArgument(one) && !mayBeWrittenByOtherGetter(one)))) {
      return Optional.of(
          "An event is not sent, since the mapper does not write the fields %s of %s. %s"
              .formatted(names, type.getName(), UNWRITTEN_FIELDS_ADVICE));
    }
    if (!names.isEmpty()) {
      log.warn(
          "Events are sent without the fields {} of {}. {}",
          names,
          type.getName(),
          UNWRITTEN_FIELDS_ADVICE);
    }
    return Optional.empty();
  }

  /**
   * Whether the mapper writes this field. A field such as {@code isPaid} may be written as {@code
   * paid}.
   */
  private boolean isWritten(Field field) {
    return writtenProperties.stream()
        .anyMatch(
            name -> field.getName().equals(name) || field.getName().equalsIgnoreCase("is" + name));
  }

  /** Whether the mapper writes a getter that has no field, and could return this one. */
  private boolean mayBeWrittenByOtherGetter(Field field) {
    boolean isBoolean = field.getType() == boolean.class || field.getType() == Boolean.class;
    return writtenProperties.stream()
        .filter(name -> isBoolean || !hasBooleanGetter(name))
        .anyMatch(name -> fieldsOf(type).noneMatch(one -> one.getName().equals(name)));
  }

  /** Whether a property comes from a getter such as {@code isZero()}. */
  private boolean hasBooleanGetter(String property) {
    return Stream.of(type.getMethods())
        .anyMatch(one -> one.getName().equalsIgnoreCase("is" + property));
  }

  private boolean isExcluded(String field) {
    return excludedMembers.stream()
        .anyMatch(
            member ->
                Stream.of(field, "get" + field, "is" + field, "set" + field)
                    .anyMatch(member::equalsIgnoreCase));
  }

  private boolean hasAccessor(Field field) {
    return EventKeyReader.findMethod(type, field.getName())
            .filter(one -> !Modifier.isPrivate(((Member) one).getModifiers()))
            .isPresent()
        && EventKeyReader.findMethod(Object.class, field.getName()).isEmpty();
  }

  /**
   * Whether a constructor has a parameter for this field; false for a class that was compiled
   * without the names of its parameters.
   */
  private static boolean isConstructorArgument(Field field) {
    return Stream.of(field.getDeclaringClass().getDeclaredConstructors())
        .flatMap(one -> Stream.of(one.getParameters()))
        .anyMatch(one -> one.getName().equals(field.getName()));
  }

  /** Whether an event has fields beside its key, and all are null, empty, 0 or false. */
  public static boolean areOtherFieldsUnset(Object event, String keyProperty) {
    List<Field> others =
        fieldsOf(event.getClass()).filter(one -> !one.getName().equals(keyProperty)).toList();
    return others.stream().anyMatch(one -> !one.getType().isPrimitive())
        && others.stream().allMatch(one -> isUnset(event, one));
  }

  private static boolean isUnset(Object event, Field field) {
    Object unset = Array.get(Array.newInstance(field.getType(), 1), 0);
    try {
      return field.trySetAccessible()
          && Arrays.asList(unset, Optional.empty(), List.of(), Set.of(), Map.of())
              .contains(field.get(event));
    } catch (IllegalAccessException unreadable) {
      return false;
    }
  }

  private static Stream<Field> fieldsOf(Class<?> type) {
    return EventKeyReader.withSuperclasses(type)
        .flatMap(one -> Stream.of(one.getDeclaredFields()))
        .filter(
            one ->
                !one.isSynthetic()
                    && (one.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
  }
}
