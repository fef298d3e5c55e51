// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the fields of an event, or of a value in it, with what a JSON mapper writes. Immutable.
 *
 * @param written the names in Java of the properties that the mapper can write
 * @param excluded the fields and methods that the application has excluded from the mapping
 */
public record EventFields(Class<?> type, Set<String> written, Set<String> excluded) {
  private static final Logger log = LoggerFactory.getLogger(EventFields.class);

  /** Thrown through the mapper. Its message has nothing of the value. */
  public static final class Unwritable extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public Unwritable(String message) {
      super(message);
    }
  }

  /**
   * Whether a missing key shows that an event was read from the body of something else. A key that
   * is no part of the body may always be missing, so then all other fields must be too, and the
   * class must leave out nothing on purpose.
   */
  public boolean expectsKey(Object event, String key) {
    return isInBody(key) || (excluded.isEmpty() && areUnset(event, key));
  }

  private boolean isInBody(String field) {
    return written.contains(field)
        && !isExcluded(field)
        && fieldsOf(type).anyMatch(one -> one.getName().equals(field));
  }

  /**
   * The error for a class whose data would be lost; empty if it may be written. Fields such as
   * caches are no data, and a getter without a field may stand for a field of another name. A
   * mapper sees all components of a record, so it omits only those that it is configured to.
   */
  public Optional<String> findLoss() {
    List<Field> unwritten =
        fieldsOf(type)
            .filter(one -> !written.contains(one.getName()) && !isExcluded(one.getName()))
            .toList();

    List<Field> lost =
        unwritten.stream()
            .filter(
                one -> written.isEmpty() || (!type.isRecord() && hasAccessor(one) && isGiven(one)))
            .toList();
    boolean losesFlag =
        lost.stream()
            .anyMatch(one -> one.getType() == boolean.class || one.getType() == Boolean.class);
    long computed =
        written.stream()
            .filter(name -> fieldsOf(type).noneMatch(one -> one.getName().equals(name)))
            .filter(name -> losesFlag || !isFlag(name))
            .count();
    if (lost.size() <= computed) {
      warnOfDoubtfulFields(unwritten);
    }
    return lost.size() <= computed
        ? Optional.empty()
        : Optional.of(
            "An event is not sent, since the mapper does not write the fields %s of %s. Make that class a record, or give each field a getter, @JsonProperty or @JsonIgnore"
                .formatted(lost.stream().map(Field::getName).toList(), type.getName()));
  }

  /** A field with an accessor may be derived, or be written under another name, or be lost. */
  private void warnOfDoubtfulFields(List<Field> unwritten) {
    List<String> doubtful =
        unwritten.stream()
            .filter(this::hasAccessor)
            .map(Field::getName)
            .filter(name -> written.stream().noneMatch(flag -> name.equalsIgnoreCase("is" + flag)))
            .toList();
    if (!doubtful.isEmpty() && !type.isRecord()) {
      log.warn(
          "Events are sent without the fields {} of {}. If receivers need them, make that class a"
              + " record, or give each field a getter or @JsonProperty. Otherwise mark them with"
              + " @JsonIgnore",
          doubtful,
          type.getName());
    }
  }

  /** Whether a property comes from a getter such as {@code isZero()}. */
  private boolean isFlag(String property) {
    return Stream.of(type.getMethods())
        .anyMatch(one -> one.getName().equalsIgnoreCase("is" + property));
  }

  private boolean isExcluded(String field) {
    return excluded.stream()
        .anyMatch(
            member ->
                Stream.of(field, "get" + field, "is" + field, "set" + field)
                    .anyMatch(member::equalsIgnoreCase));
  }

  private boolean hasAccessor(Field field) {
    return EventKey.method(type, field.getName())
            .filter(one -> !Modifier.isPrivate(((Member) one).getModifiers()))
            .isPresent()
        && EventKey.method(Object.class, field.getName()).isEmpty();
  }

  /**
   * Whether a constructor, a fluent setter or a builder takes the field's value, so that it is not
   * derived.
   */
  private boolean isGiven(Field field) {
    Class<?> owner = field.getDeclaringClass();
    return Stream.of(owner.getDeclaredConstructors())
            .anyMatch(one -> includes(one.getParameters(), field))
        || Stream.concat(Stream.of(owner), Stream.of(owner.getDeclaredClasses()))
            .flatMap(one -> Stream.of(one.getDeclaredMethods()))
            .anyMatch(one -> one.getName().equals(field.getName()) && one.getParameterCount() == 1);
  }

  /**
   * Parameters that were compiled without names count for the written fields of their type first.
   */
  private boolean includes(Parameter[] parameters, Field field) {
    if (Stream.of(parameters).allMatch(Parameter::isNamePresent)) {
      return Stream.of(parameters).anyMatch(one -> one.getName().equals(field.getName()));
    }
    return Stream.of(parameters).filter(one -> one.getType() == field.getType()).count()
        > fieldsOf(type)
            .filter(one -> one.getType() == field.getType() && written.contains(one.getName()))
            .count();
  }

  /** Whether an event has fields beside its key, and all are null, 0 or false. */
  public static boolean areUnset(Object event, String key) {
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
