// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.events;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** A sample of an event, with the application's codec for its class. */
public final class EventSample {
  /** Stands for the topic of a class without {@code @BowlineEvent}. */
  private static final String NO_TOPIC = "undeclared";

  private final Object event;
  private final Map<String, String> fields;
  private final Codec<Object> codec;
  private final String topic;
  private final String typeName;
  private final Set<String> acceptedTypeNames;

  @SuppressWarnings("unchecked") // the codec only gets values of this class
  public EventSample(Object event, Function<Class<?>, Codec<?>> codecs) {
    Optional<DeclaredEvent> declared = DeclaredEvent.ofValue(event);
    if (declared.isEmpty() && (event instanceof Collection<?> || event instanceof Class<?>)) {
      throw new IllegalArgumentException(
          "A sample is a %s: pass each event itself, or an array of events"
              .formatted(event.getClass().getName()));
    }
    Class<?> type =
        event instanceof Enum<?> constant ? constant.getDeclaringClass() : event.getClass();
    this.event = event;
    this.fields = FieldValues.of(event);
    this.codec = (Codec<Object>) codecs.apply(type);
    this.topic = declared.map(one -> one.topic(EventSample::toFileName)).orElse(NO_TOPIC);
    this.typeName = declared.map(DeclaredEvent::typeName).orElse(nameInPackage(type));
    this.acceptedTypeNames =
        declared.isEmpty()
            ? Set.of(typeName)
            : Set.copyOf(declared.get().classesByTypeName().keySet());
  }

  /** Distinguishes {@code Order.Created} from {@code Payment.Created}. */
  private static String nameInPackage(Class<?> type) {
    return type.getName().substring(type.getName().lastIndexOf('.') + 1).replace('$', '.');
  }

  private static String toFileName(String name) {
    return name.replaceAll("^\\.|[^\\p{L}\\p{N}.-]", "_");
  }

  /** The relative folder for the bodies of its type. */
  Path folder() {
    return folderOf(typeName);
  }

  /** Whether a relative folder is that of its type, or of a former one. */
  boolean reads(Path folder) {
    return acceptedTypeNames.stream().map(this::folderOf).anyMatch(folder::equals);
  }

  private Path folderOf(String type) {
    return Path.of(toFileName(topic), toFileName(type));
  }

  /** Describes each field that does not arrive as it was sent. */
  public List<String> checkRoundTrip() {
    Map<String, String> arrived;
    try {
      arrived = FieldValues.of(read(body()));
    } catch (RuntimeException failure) {
      return List.of("%s cannot be written and read back: %s".formatted(this, failure));
    }
    return fields.entrySet().stream()
        // A path is absent only below one that differs, and is reported.
        .filter(
            sent -> !sent.getValue().equals(arrived.getOrDefault(sent.getKey(), sent.getValue())))
        .map(sent ->
            "%s%s is sent as %s, but arrives as %s. Check that the mapper can get and set it, or mark it with @JsonIgnore"
                .formatted(this, sent.getKey(), sent.getValue(), arrived.get(sent.getKey())))
        .toList();
  }

  boolean hasSameFields(Object other) {
    return fields.equals(FieldValues.of(other));
  }

  /** Whether the codec takes notice of a value in a body, which shows when that value changes. */
  boolean readsValue(byte[] body, JsonValues.Value value) {
    try {
      return !FieldValues.of(read(body)).equals(FieldValues.of(read(value.changeIn(body))));
    } catch (RuntimeException _) {
      return true;
    }
  }

  byte[] body() {
    return write(event).body();
  }

  Message write(Object value) {
    return Message.to(topic).body(value, codec);
  }

  /** Reads a body as if it had arrived with the headers of this sample. */
  Object read(byte[] body) {
    return Received.of(
            new Received.Origin(topic, 0, "0", "sample"), null, write(event).headers(), body)
        .body(codec);
  }

  @Override
  public String toString() {
    return event.getClass().getSimpleName();
  }
}
