// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.engine.CauseChain;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.io.Serializable;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.support.converter.MessageConversionException;
import org.springframework.amqp.support.converter.MessageConverter;
import org.springframework.amqp.support.converter.SimpleMessageConverter;
import org.springframework.beans.PropertyAccessorFactory;

/** The converters of the application's template and listeners. Loaded only with Spring AMQP. */
final class AmqpMessageConverterAdapter {
  static final String CONVERTER_TYPE = "amqp.support.converter.MessageConverter";

  private static final String CONTENT_ENCODING = "content-encoding";

  private final MessageConverter reader;
  private final MessageConverter writer;

  AmqpMessageConverterAdapter(SpringMessagingBeanFinder beans) {
    this.reader =
        (MessageConverter)
            beans.findUniqueBean(CONVERTER_TYPE).orElseGet(SimpleMessageConverter::new);
    this.writer =
        (MessageConverter)
            beans
                .findUniqueBean("amqp.rabbit.core.RabbitTemplate")
                .map(template ->
                    PropertyAccessorFactory.forBeanPropertyAccess(template)
                        .getPropertyValue("messageConverter"))
                .orElse(reader);
  }

  /**
   * Writes the value as the message's body; empty for a value that Spring's default converter
   * cannot write.
   */
  Optional<Message> write(Object value, Message message) {
    if (writer.getClass() == SimpleMessageConverter.class && !(value instanceof Serializable)) {
      return Optional.empty();
    }
    try {
      var converted = writer.toMessage(value, new MessageProperties());
      return Optional.of(
          withAmqpProperties(message.body(converted.getBody()), converted.getMessageProperties()));
    } catch (MessageConversionException failure) {
      throw new IllegalArgumentException(
          "%s cannot write a %s for topic %s"
              .formatted(writer.getClass().getName(), value.getClass().getName(), message.topic()),
          failure);
    }
  }

  private static Message withAmqpProperties(Message message, MessageProperties properties) {
    Map<String, String> headers = new LinkedHashMap<>();
    properties.getHeaders().forEach((name, value) -> headers.put(name, String.valueOf(value)));
    Message typed =
        SpringAmqpValueFormat.withPropertyIfAbsent(
            message.headers(headers), Codec.CONTENT_TYPE, properties.getContentType());
    return SpringAmqpValueFormat.withPropertyIfAbsent(
        typed, CONTENT_ENCODING, properties.getContentEncoding());
  }

  Object read(Received message, Type type) {
    MessageProperties properties = new MessageProperties();
    message.headers().forEach(properties::setHeader);
    SpringAmqpValueFormat.readProperty(message, Codec.CONTENT_TYPE)
        .ifPresent(properties::setContentType);
    properties.setContentEncoding(
        SpringAmqpValueFormat.readProperty(message, CONTENT_ENCODING).orElse(null));
    properties.setInferredArgumentType(type);
    try {
      return reader.fromMessage(
          new org.springframework.amqp.core.Message(message.body(), properties));
    } catch (MessageConversionException failure) {
      // The cause is left out, since it quotes the body.
      throw new Undecodable(
          message,
          "%s read no %s: %s"
              .formatted(
                  reader.getClass().getName(),
                  type.getTypeName(),
                  CauseChain.root(failure).getClass().getSimpleName()));
    }
  }
}
