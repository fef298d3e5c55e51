// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.util.ClassUtils;

/** Writes and reads keys: by Kafka's serializers if they are named, else as text. Thread-safe. */
public final class MessageKeyConverter implements AutoCloseable {
  /** The converter without serializers, which treats keys as text. */
  static final MessageKeyConverter TEXT =
      new MessageKeyConverter(new KeyProperties(null, null, Map.of()), Map.of(), Map.of());

  private final @Nullable Codec<Object> writer;
  private final @Nullable Codec<Object> reader;

  /** The class of keys that the serializer takes. */
  private final Class<?> serializerKeyType;

  /**
   * Creates the serializers.
   *
   * @param producerSettings the settings that a ported service gave Kafka's producer
   * @param consumerSettings those of its consumer
   */
  public MessageKeyConverter(
      KeyProperties keyProperties,
      Map<String, String> producerSettings,
      Map<String, String> consumerSettings) {
    String serializer =
        Objects.requireNonNullElse(
                keyProperties.serializer(), producerSettings.getOrDefault("key.serializer", ""))
            .strip();
    String deserializer =
        Objects.requireNonNullElse(
                keyProperties.deserializer(), consumerSettings.getOrDefault("key.deserializer", ""))
            .strip();
    this.writer = createCodec("serializer", serializer, producerSettings, keyProperties);
    this.reader = createCodec("deserializer", deserializer, consumerSettings, keyProperties);
    this.serializerKeyType =
        writer == null || serializer.isEmpty() ? Object.class : keyTypeOf(serializer);
  }

  private static @Nullable Codec<Object> createCodec(
      String kind,
      String className,
      Map<String, String> clientSettings,
      KeyProperties keyProperties) {
    Map<String, String> settings = new HashMap<>(clientSettings);
    settings.putAll(keyProperties.properties());
    settings.put("key." + kind, className);
    return KafkaSerializerFactory.of("key", kind, settings);
  }

  private static Class<?> keyTypeOf(String serializer) {
    return Arrays.stream(ClassUtils.resolveClassName(serializer, null).getMethods())
        .filter(one ->
            one.getName().equals("serialize") && one.getParameterCount() == 2 && !one.isBridge())
        .<Class<?>>map(one -> one.getParameterTypes()[1])
        .findFirst()
        .orElse(Object.class);
  }

  /**
   * A message with this key.
   *
   * @throws IllegalArgumentException if the key cannot be written
   */
  Message newKeyedMessage(String topic, @Nullable Object key) {
    Message message = Message.to(topic);
    if (key == null) {
      return message;
    }
    if (writer != null) {
      return writer.write(convertNumericKey(topic, key), message);
    }
    if (key instanceof byte[] bytes) {
      return message.binaryKey(bytes);
    }
    if (key instanceof String || key instanceof UUID) {
      return message.key(key.toString());
    }
    throw new IllegalArgumentException(
        "The key for topic %s is a %s, and its bytes choose the lane: set bowline.keys.serializer, or pass a String"
            .formatted(topic, key.getClass().getName()));
  }

  /**
   * A message with the key of a declared event.
   *
   * @throws IllegalArgumentException if the key is null, or cannot be written
   */
  Message newKeyedMessage(String topic, DeclaredEvent declared, Object event) {
    return writer == null || serializerKeyType == String.class
        ? declared.newKeyedMessage(topic, event)
        : newKeyedMessage(topic, declared.keyOf(event).orElse(null));
  }

  /** Converts a key for a serializer of numbers, so that 42, 42L and "42" are one key. */
  private Object convertNumericKey(String topic, Object key) {
    try {
      return Number.class.isAssignableFrom(serializerKeyType)
          ? Optional.<Object>ofNullable(
                  DefaultConversionService.getSharedInstance().convert(key, serializerKeyType))
              .orElse(key)
          : key;
    } catch (ConversionException _) {
      throw new IllegalArgumentException(
          "The key for topic %s is no %s, which its serializer takes. To send it as text, use Message.to(topic).key(text)"
              .formatted(topic, serializerKeyType.getSimpleName()));
    }
  }

  /** The key of a message, for a parameter of this class. */
  public Optional<?> read(Received message, Class<?> parameterType) {
    if (parameterType == byte[].class) {
      return message.binaryKey();
    }
    return reader == null || message.key().isEmpty()
        ? message.key()
        : Optional.of(reader.decode(message));
  }

  @Override
  public void close() {
    KafkaSerializerFactory.close(writer, reader);
  }
}
