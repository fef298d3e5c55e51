// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.engine.CauseChain;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.support.GenericMessage;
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

  /** Writes a value and its headers, such as its class; empty if the converter makes no bytes. */
  Optional<Message> write(Object value, Message message) {
    ProducerRecord<?, ?> record =
        ((RecordMessageConverter) converter)
            .fromMessage(new GenericMessage<>(value), message.topic());
    if (!(record.value() instanceof byte[] bytes)) {
      return Optional.empty();
    }
    Message written = message.body(bytes);
    for (Header header : record.headers()) {
      written = written.binaryHeader(header.key(), header.value());
    }
    return Optional.of(written);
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
      return ((org.springframework.messaging.Message<?>) Objects.requireNonNull(converted))
          .getPayload();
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
