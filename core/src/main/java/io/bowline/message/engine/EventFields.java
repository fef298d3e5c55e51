// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares the fields of an event, or of a value in it, with what a JSON mapper writes. Immutable.
 *
 * @param written the names in Java of the properties that the mapper can write
 * @param excluded the fields and methods that the application has told the mapper to leave out
 */
public record EventFields(Class<?> type, Set<String> written, Set<String> excluded) {
  /** Thrown through the mapper. Its message has nothing of the value. */
  public static final class Unwritable extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public Unwritable(String message) {
      super(message);
    }
  }

  public boolean isInBody(String field) {
    return written.contains(field)
        && !isExcluded(field)
        && fieldsOf(type).anyMatch(one -> one.getName().equals(field));
  }

  /**
   * The error for a class whose data would be lost; empty if it may be written. Fields such as
   * caches are no data, and a getter without a field may stand for a field of another name.
   */
  public Optional<String> findLoss() {
    List<Field> unwritten =
        fieldsOf(type)
            .filter(one -> !written.contains(one.getName()) && !isExcluded(one.getName()))
            .toList();
    boolean isEvent = DeclaredEvent.ifValid(type).isPresent();
    List<String> lost =
        unwritten.stream()
            .filter(
                one ->
                    written.isEmpty()
                        ? isEvent || hasAccessor(one)
                        : hasAccessor(one) && isGiven(one))
            .map(Field::getName)
            .toList();
    long computed =
        written.size()
            - fieldsOf(type).map(Field::getName).distinct().filter(written::contains).count();
    return lost.size() <= computed
        ? Optional.empty()
        : Optional.of(
            "An event is not sent, since the mapper does not write the fields %s of %s. Make that class a record, or give each field a getter, @JsonProperty or @JsonIgnore"
                .formatted(lost, type.getName()));
  }

  private boolean isExcluded(String field) {
    return excluded.stream()
        .anyMatch(
            member ->
                Stream.of(field, "get" + field, "is" + field, "set" + field)
                    .anyMatch(member::equalsIgnoreCase));
  }

  private boolean hasAccessor(Field field) {
    return EventKey.method(type, field.getName()).isPresent()
        && EventKey.method(Object.class, field.getName()).isEmpty();
  }

  /**
   * Whether a constructor or a fluent setter takes the field's value, so that it is not derived.
   */
  private boolean isGiven(Field field) {
    Class<?> owner = field.getDeclaringClass();
    boolean isKey =
        DeclaredEvent.ifValid(type).filter(one -> one.isKey(field.getName())).isPresent();
    return Stream.of(owner.getDeclaredConstructors())
            .flatMap(one -> Stream.of(one.getParameters()))
            .anyMatch(
                one ->
                    one.isNamePresent()
                        ? one.getName().equals(field.getName())
                        : !isKey && one.getType() == field.getType())
        || Stream.of(owner.getDeclaredMethods())
            .anyMatch(one -> one.getName().equals(field.getName()) && one.getParameterCount() == 1);
  }

  /** Whether an event has fields beside its key, and all are null, 0 or false. */
  static boolean areUnset(Object event, String key) {
    List<Field> others =
        fieldsOf(event.getClass()).filter(one -> !one.getName().equals(key)).toList();
    return others.stream().anyMatch(one -> !one.getType().isPrimitive())
        && others.stream().allMatch(one -> isUnset(event, one));
  }

  private static boolean isUnset(Object event, Field field) {
    Object unset = Array.get(Array.newInstance(field.getType(), 1), 0);
    try {
      return field.trySetAccessible() && Objects.equals(unset, field.get(event));
    } catch (IllegalAccessException unreadable) {
      return false;
    }
  }

  private static Stream<Field> fieldsOf(Class<?> type) {
    return EventKey.withSuperclasses(type)
        .flatMap(one -> Stream.of(one.getDeclaredFields()))
        .filter(
            one ->
                !one.isSynthetic()
                    && (one.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
  }
}
