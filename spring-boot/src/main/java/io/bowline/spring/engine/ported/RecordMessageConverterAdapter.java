// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.engine.CauseChain;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.messaging.Message;
import org.springframework.util.ReflectionUtils;

/** Calls a RecordMessageConverter, whose signature differs among versions of Spring Kafka. */
final class RecordMessageConverterAdapter {
  private final Object converter;
  private final Method toMessageMethod;

  RecordMessageConverterAdapter(Object converter) {
    this.converter = converter;
    this.toMessageMethod =
        Stream.of(converter.getClass().getMethods())
            .filter(method ->
                method.getName().equals("toMessage")
                    && method.getParameterCount() == 4
                    && method.getParameterTypes()[0] == ConsumerRecord.class)
            .findFirst()
            .orElseThrow();
    ReflectionUtils.makeAccessible(toMessageMethod);
  }

  Object convert(Received message, Object value, Type type) {
    ConsumerRecord<?, ?> record =
        new ConsumerRecord<>(
            message.originalTopic(), message.origin().lane(), 0, message.key().orElse(null), value);
    message
        .raw()
        .headers()
        .forEach(header -> record.headers().add(header.name(), header.bytes().orElse(null)));
    try {
      Object converted =
          ReflectionUtils.invokeMethod(toMessageMethod, converter, record, null, null, type);
      return ((Message<?>) Objects.requireNonNull(converted)).getPayload();
    } catch (RuntimeException failure) {
      if (!failure.getClass().getSimpleName().equals("ConversionException")) {
        throw failure;
      }
      // The cause is left out, since it quotes the body.
      throw new Undecodable(
          message,
          "%s read no %s: %s"
              .formatted(
                  converter.getClass().getName(),
                  type.getTypeName(),
                  CauseChain.root(failure).getClass().getSimpleName()));
    }
  }
}
