// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.ClassUtils;

/** Writes values into messages, with the application's mapper. Thread-safe. */
final class ValueMessages {
  private final ObjectProvider<ValueCodecs> codecs;

  /** One per class of the application that was sent: creating a codec copies the mapper. */
  private final Map<Class<?>, Codec<Object>> known = new ConcurrentHashMap<>();

  ValueMessages(ObjectProvider<ValueCodecs> codecs) {
    this.codecs = codecs;
  }

  /**
   * The message with this value as its body. A String or byte[] is taken as it is. Any other value
   * also sets the content type, and the type unless the message has one.
   *
   * @throws NullPointerException if the value is null
   * @throws IllegalArgumentException if the value is a message, or cannot be written
   * @throws IllegalStateException if the application has nothing to write it
   */
  Message with(Message message, Object value) {
    Objects.requireNonNull(
        value,
        () ->
            "The value for topic %s is null. For an empty body, pass a Message without a value"
                .formatted(message.topic()));
    if (value instanceof String text) {
      return message.text(text);
    }
    if (value instanceof byte[] bytes) {
      return message.body(bytes);
    }
    requireNoMessage(message, value);
    Class<?> type =
        value instanceof Enum<?> constant
            ? constant.getDeclaringClass()
            : ClassUtils.getUserClass(value);
    Message written = message.body(value, known.computeIfAbsent(type, this::codec));
    return hasType(message) || !hasName(type) ? written : written.type(type.getSimpleName());
  }

  private static void requireNoMessage(Message message, Object value) {
    if (value instanceof Message
        || value instanceof Received
        || value instanceof org.springframework.messaging.Message<?>) {
      throw new IllegalArgumentException(
          "The value for topic %s is itself a message (%s). Pass its payload as the value, or pass a Message of Bowline as the only argument; Message.copyOf makes one of a Received"
              .formatted(message.topic(), value.getClass().getName()));
    }
  }

  /** In any of the headers that a receiver takes it from. */
  private static boolean hasType(Message message) {
    Origin none = new Origin(message.topic(), 0, "0", "none");
    return Received.of(none, null, message.headers(), message.body()).type().isPresent();
  }

  /** The class of a list or map of the JDK depends on its size, and says nothing of its content. */
  private static boolean hasName(Class<?> type) {
    boolean container = Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    return !type.isAnonymousClass() && !(container && type.getName().startsWith("java."));
  }

  @SuppressWarnings("unchecked") // it is only given values of this class
  private Codec<Object> codec(Class<?> type) {
    ValueCodecs values = codecs.getIfAvailable();
    if (values == null) {
      throw new IllegalStateException(
          "A value of %s is neither String nor byte[], and there is nothing to write it: add Jackson, or a bean of type ValueCodecs"
              .formatted(type.getName()));
    }
    return (Codec<Object>) values.of(type);
  }
}
