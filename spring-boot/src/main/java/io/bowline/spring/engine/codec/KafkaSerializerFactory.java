// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.codec.kafka.KafkaCodec;
import io.bowline.message.Codec;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Creates one of Kafka's serializers or deserializers, without a signature that needs the optional
 * codec.
 */
public final class KafkaSerializerFactory {
  private static final String KAFKA_SERIALIZATION_PACKAGE =
      "org.apache.kafka.common.serialization.";

  private KafkaSerializerFactory() {}

  /**
   * The serializer or deserializer that a client's settings name; null for UTF-8 text, which needs
   * no further module.
   *
   * @param keyOrValue key or value
   * @param serializerOrDeserializer serializer or deserializer
   * @throws IllegalStateException if it cannot be created
   */
  public static @Nullable Codec<Object> of(
      String keyOrValue, String serializerOrDeserializer, Map<String, String> clientSettings) {
    String setting = keyOrValue + "." + serializerOrDeserializer;
    String ofText =
        KAFKA_SERIALIZATION_PACKAGE + "String" + StringUtils.capitalize(serializerOrDeserializer);
    String given = clientSettings.getOrDefault(setting, "").strip();
    String named = given.isEmpty() ? ofText : given;
    if (named.equals(ofText)
        && !clientSettings.containsKey(serializerOrDeserializer + ".encoding")
        && !clientSettings.containsKey(setting + ".encoding")) {
      return null;
    }
    String what = "The %s-%s %s".formatted(keyOrValue, serializerOrDeserializer, named);
    if (!ClassUtils.isPresent(
        "io.bowline.codec.kafka.KafkaCodec", KafkaSerializerFactory.class.getClassLoader())) {
      throw new IllegalStateException(
          what + " needs the dependency io.bowline:bowline-codec-kafka: add it");
    }
    Map<String, String> settings = new HashMap<>(clientSettings);
    settings.remove(keyOrValue + ".serializer");
    settings.remove(keyOrValue + ".deserializer");
    settings.put(setting, named);
    try {
      return keyOrValue.equals("key")
          ? KafkaCodec.forKeys(settings)
          : KafkaCodec.configured(settings);
    } catch (IllegalArgumentException unusable) {
      throw new IllegalStateException(what + " cannot be used: " + unusable.getMessage(), unusable);
    }
  }

  /** Closes what {@link #of} returned. */
  public static void close(@Nullable Codec<?> writer, @Nullable Codec<?> reader) {
    try {
      if (writer != null) {
        ((KafkaCodec<?>) writer).close();
      }
    } finally {
      if (reader != null) {
        ((KafkaCodec<?>) reader).close();
      }
    }
  }
}
