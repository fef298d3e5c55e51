// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static io.bowline.message.engine.EventFieldMapping.fieldsOf;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds received bodies that a JSON mapper accepts although they lack the event. Thread-safe. */
public final class JsonBodyCheck {
  private static final Logger log = LoggerFactory.getLogger(JsonBodyCheck.class);

  private static final String CLOUD_EVENT = "application/cloudevents+json";

  private final Function<Class<?>, EventFieldMapping> introspector;

  /** Has an entry for each class of the codec for which a suspect body has arrived. */
  private final Map<Class<?>, EventFieldMapping> mappings = new ConcurrentHashMap<>();

  public JsonBodyCheck(Function<Class<?>, EventFieldMapping> introspector) {
    this.introspector = introspector;
  }

  /**
   * Refuses to fill a class that is no envelope from the envelope of a structured CloudEvent.
   *
   * @throws Undecodable if the mapper would do that
   */
  public void rejectCloudEventEnvelope(Received message, Class<?> target) {
    String contentType = message.headers().getOrDefault(Codec.CONTENT_TYPE, "").strip();
    if (contentType.regionMatches(true, 0, CLOUD_EVENT, 0, CLOUD_EVENT.length())
        && mappings
            .computeIfAbsent(target, introspector)
            .readProperties()
            .filter(names -> names.stream().noneMatch(JsonBodyCheck::isEnvelopeProperty))
            .isPresent()
        // A service that unwraps events may pass on their headers.
        && message.text().contains("\"specversion\"")) {
      throw new Undecodable(
          message,
          "no %s: it is the envelope of a CloudEvent (%s). Take a class that has the event in a field 'data', or let the sender use binary mode"
              .formatted(target.getName(), CLOUD_EVENT));
    }
  }

  private static boolean isEnvelopeProperty(String name) {
    return name.equals(EventFieldMapping.ANY_PROPERTY)
        || name.equalsIgnoreCase("data")
        || name.equalsIgnoreCase("data_base64")
        || name.equalsIgnoreCase("specversion");
  }

  /**
   * Warns once for each class if a declared event lacks the key that its message has.
   *
   * @throws Undecodable if the missing key shows that the body was of another type
   */
  public void checkKey(Received message, Object event) {
    DeclaredEvent.requireKey(
        message,
        event,
        key -> {
          EventFieldMapping mapping = mappings.computeIfAbsent(event.getClass(), introspector);
          boolean isOtherType = isOtherType(mapping, message, event, key);
          if (!isOtherType
              && message.key().isPresent()
              && !(mapping.isExcluded(key) && hasField(event, key))
              && mapping.isFirstWarning("key")) {
            log.warn(
                "Message {} of {} has a key, but '{}' is null in its {}, and other fields may be"
                    + " missing too. It is handled as it is. Check that sender and receiver name"
                    + " the fields alike, and have the same naming strategy. Logged once for each"
                    + " type",
                LogSafeText.formatName(message.id()),
                message.topic(),
                key,
                event.getClass().getName());
          }
          return isOtherType;
        });
  }

  /**
   * Whether the missing key of a decoded event shows that the body was of another type. If the
   * message names its type, or bodies never have the key, all other fields must be missing too.
   */
  private static boolean isOtherType(
      EventFieldMapping mapping, Received message, Object event, String key) {
    boolean bodiesHaveKey =
        mapping.writtenProperties().containsValue(key)
            && !mapping.isExcluded(key)
            && hasField(event, key);
    return bodiesHaveKey
        ? message.type().isEmpty()
            || fieldsOf(event.getClass()).allMatch(one -> isUnset(event, one))
        : mapping.excludedMembers().isEmpty() && areOtherFieldsUnset(event, key);
  }

  private static boolean hasField(Object event, String name) {
    return fieldsOf(event.getClass()).anyMatch(one -> one.getName().equals(name));
  }

  /** Whether an event has fields beside its key, and all are null, empty, 0 or false. */
  public static boolean areOtherFieldsUnset(Object event, String keyProperty) {
    List<Field> others =
        fieldsOf(event.getClass()).filter(one -> !one.getName().equals(keyProperty)).toList();
    return others.stream().anyMatch(one -> !one.getType().isPrimitive())
        && others.stream().allMatch(one -> isUnset(event, one));
  }

  static boolean isUnset(Object event, Field field) {
    Object unset = Array.get(Array.newInstance(field.getType(), 1), 0);
    try {
      return field.trySetAccessible()
          && Arrays.asList(unset, Optional.empty(), List.of(), Set.of(), Map.of())
              .contains(field.get(event));
    } catch (IllegalAccessException _) {
      return false;
    }
  }
}
