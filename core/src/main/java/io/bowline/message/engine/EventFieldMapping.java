// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the fields of an event, or of a value in it, with what a JSON mapper writes and reads.
 * Immutable.
 *
 * @param writtenProperties the name in Java of each property that the mapper writes, by its name in
 *     JSON
 * @param excludedMembers the fields and methods that the application has excluded from the mapping
 * @param readProperties the names in JSON that the mapper reads; empty if other code, such as a
 *     custom deserializer, decides that
 * @param customProperties the names in JSON whose values the application's own code may read
 */
public record EventFieldMapping(
    Class<?> type,
    Map<String, String> writtenProperties,
    Set<String> excludedMembers,
    Optional<Set<String>> readProperties,
    Set<String> customProperties) {
  private static final Logger log = LoggerFactory.getLogger(EventFieldMapping.class);

  /** Stands for properties whose names the class does not list, such as unwrapped ones. */
  public static final String ANY_PROPERTY = "*";

  private static final String UNWRITTEN_FIELDS_ADVICE =
      "Make that class a record, or give each field a getter, @JsonProperty or @JsonIgnore";

  /** The JDK's immutable types that a constant usually has. */
  private static final Pattern VALUE_TYPES =
      Pattern.compile(
          "java[.](lang[.](String|Boolean|Integer|Long|Float|Double)|math[.].*|time[.](Duration|Period)|util[.]Currency)");

  /** The warnings given so far, each with the name of a class, which many codecs may map. */
  private static final Set<String> WARNINGS = ConcurrentHashMap.newKeySet();

  /** Thrown through the mapper for a class that would lose its data. It quotes no value. */
  public static final class Unwritable extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public Unwritable(String message) {
      super(message);
    }
  }

  /** Whether a codec checks a class that it writes: a declared event, or any class inside one. */
  public static boolean isChecked(Class<?> type, Class<?> codecClass) {
    return Stream.of(type, codecClass).anyMatch(one -> DeclaredEvent.ifValid(one).isPresent())
        || DeclaredEvent.allInHierarchy(codecClass).findAny().isPresent();
  }

  /**
   * Returns the error for a class with data that would be written as {@code {}}. For any other
   * class, warns once of the fields that are not written, or not read back.
   */
  public Optional<String> checkForWriting() {
    List<Field> fields = fieldsOf(type).filter(one -> !isExcluded(one.getName())).toList();
    if (writtenProperties.isEmpty() && !fields.stream().allMatch(this::isConstant)) {
      List<String> names = fields.stream().map(Field::getName).toList();
      return Optional.of(
          "An event is not sent, since the mapper does not write the fields %s of %s. %s"
              .formatted(names, type.getName(), UNWRITTEN_FIELDS_ADVICE));
    }
    List<String> unwritten = new ArrayList<>();
    List<String> unread = new ArrayList<>();
    for (Field field : fields.stream().filter(EventFieldMapping::canBeAnnotated).toList()) {
      List<String> names = jsonNamesOf(field.getName());
      if (names.isEmpty()) {
        unwritten.add(field.getName());
      } else if (readProperties.isPresent() && Collections.disjoint(names, readProperties.get())) {
        unread.add(field.getName());
      }
    }
    warnOnce("Events are sent without the fields {} of {}. " + UNWRITTEN_FIELDS_ADVICE, unwritten);
    warnOnce(
        "The mapper writes the fields {} of {}, but cannot set them, so a receiver with that class"
            + " gets other values. Give each @JsonProperty, a setter or a constructor parameter",
        unread);
    return Optional.empty();
  }

  /** False for a field of the JDK, and for a generated one, as for Kotlin's "by lazy". */
  private static boolean canBeAnnotated(Field field) {
    return !field.getName().contains("$")
        && !field.getDeclaringClass().getName().startsWith("java.");
  }

  /** Whether no caller can choose the field's value, or change what it holds. */
  private boolean isConstant(Field field) {
    Class<?> held = field.getType();
    return Modifier.isFinal(field.getModifiers())
        && (held.isPrimitive() || held.isEnum() || VALUE_TYPES.matcher(held.getName()).matches())
        && Stream.of(type.getDeclaredConstructors())
            .allMatch(one -> one.isSynthetic() || one.getParameterCount() == 0);
  }

  private void warnOnce(String warning, List<String> lost) {
    if (!lost.isEmpty() && isFirstWarning(warning + lost)) {
      log.warn(warning, lost, type.getName());
    }
  }

  boolean isFirstWarning(String subject) {
    return WARNINGS.add(type.getName() + " " + subject);
  }

  /** The names under which a field is written; {@code isPaid} or {@code _paid} may be "paid". */
  List<String> jsonNamesOf(String field) {
    String bare = field.replaceFirst("^(_|(is|m)(?=\\p{Lu}))", "");
    Predicate<String> isField = name -> name.equalsIgnoreCase(field) || name.equalsIgnoreCase(bare);
    return writtenProperties.keySet().stream()
        .filter(json -> json.equals(field) || isField.test(writtenProperties.get(json)))
        .toList();
  }

  boolean isExcluded(String field) {
    return Stream.of(field, "get" + field, "is" + field, "set" + field)
        .anyMatch(name -> excludedMembers.stream().anyMatch(name::equalsIgnoreCase));
  }

  static Stream<Field> fieldsOf(Class<?> type) {
    return EventKeyReader.withSuperclasses(type)
        .flatMap(one -> Stream.of(one.getDeclaredFields()))
        .filter(one ->
            !one.isSynthetic()
                && (one.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
  }
}
