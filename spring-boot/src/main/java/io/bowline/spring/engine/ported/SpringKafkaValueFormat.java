// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.consumer.Postponed;
import io.bowline.engine.CauseChain;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.engine.codec.KafkaSerializerFactory;
import io.bowline.spring.engine.codec.SerializerProperties;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Values by the serializers of {@code spring.kafka}, and by a converter of records. Thread-safe.
 */
final class SpringKafkaValueFormat implements LegacyValueFormat {

  private final @Nullable Codec<Object> writer;
  private final @Nullable Codec<Object> reader;
  private final Supplier<Optional<RecordMessageConverterAdapter>> converter;

  /** Whether the serializer is Kafka's for bytes, so that only a converter can write an object. */
  private final boolean writesBytes;

  /** Whether the deserializer is Kafka's for bytes. */
  private final boolean readsBytes;

  /** Whether the service has said that no failure of its deserializer is retried. */
  private final boolean failuresArePermanent;

  SpringKafkaValueFormat(
      SpringPropertyTranslation translation,
      SerializerProperties bowlineSerializers,
      SpringMessagingBeanFinder beans) {
    Map<String, String> producer = new HashMap<>(translation.producerSettings);
    Map<String, String> consumer = new HashMap<>(translation.consumerSettings);
    producer.putAll(bowlineSerializers.toKafkaClientSettings());
    consumer.putAll(bowlineSerializers.toKafkaClientSettings());

    this.failuresArePermanent = unwrapErrorHandlingDeserializer(consumer);
    this.writer = createCodec(producer, "producer", "serializer", beans);
    this.reader = createCodec(consumer, "consumer", "deserializer", beans);
    this.writesBytes = producer.getOrDefault("value.serializer", "").contains("ByteArray");
    this.readsBytes = consumer.getOrDefault("value.deserializer", "").contains("ByteArray");
    this.converter =
        SingletonSupplier.of(() ->
            beans
                .findUniqueBean("kafka.support.converter.RecordMessageConverter")
                .map(bean -> new RecordMessageConverterAdapter(bean)));
  }

  /**
   * Replaces Spring's ErrorHandlingDeserializer by its delegate, since it returns null for every
   * failure, even for an unreachable schema registry.
   */
  private static boolean unwrapErrorHandlingDeserializer(Map<String, String> settings) {
    String delegate = settings.get("spring.deserializer.value.delegate.class");
    if (delegate == null
        || !settings
            .getOrDefault("value.deserializer", "")
            .strip()
            .equals("org.springframework.kafka.support.serializer.ErrorHandlingDeserializer")
        || settings.containsKey("spring.deserializer.value.function")
        || settings.containsKey("spring.deserializer.validator.class")) {
      return false;
    }
    settings.put("value.deserializer", delegate);
    return true;
  }

  boolean hasDeserializer() {
    return reader != null;
  }

  private Object decode(Codec<Object> codec, Received message) {
    try {
      return codec.decode(message);
    } catch (RuntimeException failure) {
      if (!failuresArePermanent || failure instanceof Postponed || failure instanceof Undecodable) {
        throw failure;
      }
      // The error names only the exceptions' classes, since their messages may quote the body.
      String kinds =
          CauseChain.of(failure).stream()
              .map(cause -> cause.getClass().getSimpleName())
              .collect(Collectors.joining(", caused by "));
      boolean untrusted = String.valueOf(failure.getMessage()).contains("trusted packages");
      throw new Undecodable(
          message,
          codec + " threw " + kinds + (untrusted ? ": see spring.json.trusted.packages" : ""));
    }
  }

  /**
   * Creates the codec for a Kafka serializer or deserializer; returns null for plain text and
   * bytes, which need no further module.
   */
  private static @Nullable Codec<Object> createCodec(
      Map<String, String> settings,
      String producerOrConsumer,
      String serializerOrDeserializer,
      SpringMessagingBeanFinder beans) {
    String property =
        "spring.kafka.%s.value-%s".formatted(producerOrConsumer, serializerOrDeserializer);
    String named = settings.get("value." + serializerOrDeserializer);
    List<String> factories =
        beans.applicationBeanNames(
            "kafka.core." + StringUtils.capitalize(producerOrConsumer) + "Factory");
    if (named == null && !factories.isEmpty()) {
      throw new IllegalStateException(
          "bowline.ported is true, and Bowline cannot see the settings of the bean %s. Write them under spring.kafka.%s, at least %s"
              .formatted(factories.getFirst(), producerOrConsumer, property));
    }
    return named != null && named.startsWith("org.apache.kafka.common.serialization.ByteArray")
        ? null
        : KafkaSerializerFactory.of("value", serializerOrDeserializer, settings);
  }

  @Override
  public Optional<Message> write(Object value, Message message) {
    if (writer != null) {
      return Optional.of(writer.write(value, message));
    }
    if (value instanceof String text) {
      return Optional.of(message.text(text));
    }
    if (value instanceof byte[] bytes) {
      return Optional.of(message.body(bytes));
    }
    return writesBytes
        ? converter.get().flatMap(one -> one.write(value, message))
        : Optional.empty();
  }

  @Override
  public Object read(Received message, Type type) {
    Object value =
        reader != null ? decode(reader, message) : readsBytes ? message.body() : message.text();
    return converter.get().map(one -> one.convert(message, value, type)).orElse(value);
  }

  @Override
  public void close() {
    KafkaSerializerFactory.close(writer, reader);
  }
}
