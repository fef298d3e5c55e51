// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.ValueCodecs;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.codec.SerializerProperties;
import io.bowline.spring.engine.codec.TextConvertingCodecs;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Writes and reads values as the service did with Spring Kafka or Spring AMQP. What its serializers
 * or converters do not cover is JSON, by the application's mapper. Thread-safe.
 */
public final class PortedServiceCodecs implements TextConvertingCodecs, AutoCloseable {
  private final LegacyValueFormat legacyValueFormat;
  private final ConfigurableListableBeanFactory beans;

  /** The condition that the service was ported from Spring Kafka or Spring AMQP. */
  public static final class OnPortedService implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return SpringProject.isPortedFromSpringMessaging(context.getEnvironment());
    }
  }

  public PortedServiceCodecs(
      SpringPropertyTranslation translation,
      SerializerProperties bowlineSerializers,
      ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    SpringMessagingBeanFinder spring = new SpringMessagingBeanFinder(beans);
    boolean serializers =
        bowlineSerializers.serializer() != null || bowlineSerializers.deserializer() != null;
    this.legacyValueFormat =
        serializers || translation.portedFrom().orElseThrow() == SpringProject.KAFKA
            ? new SpringKafkaValueFormat(translation, bowlineSerializers, spring)
            : new SpringAmqpValueFormat(spring);
  }

  /** Whether values are read by a Kafka deserializer other than those for text and bytes. */
  public boolean hasDeserializer() {
    return legacyValueFormat instanceof SpringKafkaValueFormat kafka && kafka.hasDeserializer();
  }

  @Override
  public Codec<?> of(Type type) {
    return new PortedValueCodec(type);
  }

  @Override
  public void close() {
    legacyValueFormat.close();
  }

  @SuppressWarnings("unchecked") // the codec only gets values of this type
  private Codec<Object> createJsonCodec(Type type) {
    return (Codec<Object>)
        beans.getBeanProvider(ValueCodecs.class).stream()
            .filter(other -> other != this)
            .findFirst()
            .orElseThrow(() ->
                new IllegalStateException(
                    "There is nothing to convert a %s: keep the service's serializer or MessageConverter, or add Jackson"
                        .formatted(type.getTypeName())))
            .of(type);
  }

  private final class PortedValueCodec implements Codec<Object> {
    private final Type type;
    private final Class<?> rawClass;
    private final Supplier<Codec<Object>> jsonCodec;

    PortedValueCodec(Type type) {
      this.type = type;
      this.rawClass = ResolvableType.forType(type).toClass();
      this.jsonCodec = SingletonSupplier.of(() -> createJsonCodec(type));
    }

    @Override
    public String contentType() {
      return Codec.bytes().contentType();
    }

    @Override
    public byte[] encode(Object value) {
      throw new UnsupportedOperationException(
          this + " needs a topic and headers: use Message.to(topic).body(value, codec)");
    }

    @Override
    public Message write(Object value, Message message) {
      return legacyValueFormat
          .write(value, message)
          .orElseGet(
              () -> legacyValueFormat.addLegacyMetadata(message.body(value, jsonCodec.get())));
    }

    @Override
    public Object decode(Received message) {
      Object value = legacyValueFormat.read(message, type);
      if (ClassUtils.isAssignableValue(rawClass, value)) {
        return value;
      }
      if (!(value instanceof String || value instanceof byte[])) {
        return convertToTargetType(message, value);
      }
      if (rawClass == byte[].class) {
        return message.body();
      }
      return BeanUtils.isSimpleValueType(rawClass)
          ? convertToTargetType(message, value instanceof String ? value : message.text())
          : jsonCodec.get().decode(message);
    }

    /**
     * Converts a value as Spring converts the payload for a parameter, such as a text to a number.
     */
    private Object convertToTargetType(Received message, Object value) {
      Object result;
      try {
        result = DefaultConversionService.getSharedInstance().convert(value, rawClass);
      } catch (ConversionException _) {
        result = null;
      }
      if (result == null) {
        throw new Undecodable(
            message,
            "it was read as a %s, which is no %s. Check the deserializer or converter"
                .formatted(value.getClass().getName(), rawClass.getName()));
      }
      return result;
    }

    @Override
    public String toString() {
      return "Ported codec of " + type.getTypeName();
    }
  }
}
