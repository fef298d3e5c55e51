// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.codec.kafka.KafkaCodec;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.ValueCodecs;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Reads and writes values of all types with one of Kafka's serializers. Thread-safe. */
public final class KafkaSerializerCodecs implements ValueCodecs, AutoCloseable {
  private final KafkaCodec<Object> sharedCodec;
  private final boolean hasDeserializer;

  /**
   * Creates and configures the serializers.
   *
   * @throws IllegalStateException if the optional module is missing
   */
  public KafkaSerializerCodecs(SerializerProperties settings, @Nullable ClassLoader classLoader) {
    if (!ClassUtils.isPresent("io.bowline.codec.kafka.KafkaCodec", classLoader)) {
      throw new IllegalStateException(
          "bowline.values names a serializer or deserializer: add the dependency"
              + " bowline-codec-kafka");
    }
    this.sharedCodec = KafkaCodec.configured(settings.toKafkaClientSettings());
    this.hasDeserializer = settings.deserializer() != null;
  }

  public boolean hasDeserializer() {
    return hasDeserializer;
  }

  @Override
  public Codec<?> of(Type type) {
    return new TypeCheckingCodec(sharedCodec, ResolvableType.forType(type).toClass());
  }

  @Override
  public void close() {
    sharedCodec.close();
  }

  /**
   * A codec that checks the class of each decoded value, since a deserializer chooses that class by
   * the message, not by the listener.
   */
  private record TypeCheckingCodec(Codec<Object> codec, Class<?> type) implements Codec<Object> {
    @Override
    public String contentType() {
      return codec.contentType();
    }

    @Override
    public byte[] encode(Object value) {
      return codec.encode(value);
    }

    @Override
    public Message write(Object value, Message message) {
      return codec.write(value, message);
    }

    @Override
    public Object decode(Received message) {
      Object value = codec.decode(message);
      if (!ClassUtils.isAssignableValue(type, value)) {
        throw new Undecodable(
            message,
            "%s read a %s, but a %s is expected. Check bowline.values.properties"
                .formatted(codec, value.getClass().getName(), type.getName()));
      }
      return value;
    }
  }
}
