// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Values as Spring AMQP converts them, with their content type as an AMQP property. Thread-safe.
 */
public final class SpringAmqpValueFormat implements LegacyValueFormat {
  /** The prefix of the headers that the transport writes as AMQP properties. */
  private static final String PROPERTY_HEADER_PREFIX = "bowline-property:";

  /**
   * The converters are looked up lazily, since one may depend on a bean that sends. There are none
   * without Spring AMQP.
   */
  private final Supplier<Optional<AmqpMessageConverterAdapter>> converters;

  SpringAmqpValueFormat(SpringMessagingBeanFinder beans) {
    this.converters =
        SingletonSupplier.of(() ->
            beans
                .findClass(AmqpMessageConverterAdapter.CONVERTER_TYPE)
                .map(_ -> new AmqpMessageConverterAdapter(beans)));
  }

  @Override
  public Optional<Message> write(Object value, Message given) {
    Message message = copyHeadersToAmqpProperties(given);
    return converters
        .get()
        .flatMap(all -> all.write(value, message))
        .or(() -> writeTextOrBytes(value, message));
  }

  /**
   * Sets AMQP properties from the caller's headers. Headers that a copied message has from its
   * original are left out, since they describe another body.
   */
  private static Message copyHeadersToAmqpProperties(Message given) {
    Map<String, String> own =
        given.raw().map(raw -> raw.rest(given.headers())).orElse(given.headers());
    Message message = given;
    for (String name : List.of(Codec.CONTENT_TYPE, "content-encoding", "correlation-id")) {
      message = withPropertyIfAbsent(message, name, own.get(name));
    }
    return message;
  }

  private static Optional<Message> writeTextOrBytes(Object value, Message message) {
    if (value instanceof String text) {
      return Optional.of(
          withPropertyIfAbsent(message.text(text), Codec.CONTENT_TYPE, "text/plain"));
    }
    return value instanceof byte[] bytes
        ? Optional.of(
            withPropertyIfAbsent(
                message.body(bytes), Codec.CONTENT_TYPE, Codec.bytes().contentType()))
        : Optional.empty();
  }

  @Override
  public Message addLegacyMetadata(Message json) {
    return withPropertyIfAbsent(
        copyHeadersToAmqpProperties(json),
        Codec.CONTENT_TYPE,
        json.headers().get(Codec.CONTENT_TYPE));
  }

  @Override
  public Object read(Received message, Type type) {
    if (message.headers().containsKey("springBatchFormat")) {
      throw new Undecodable(
          message, "it is a batch of a BatchingRabbitTemplate. Send the messages one by one");
    }
    Object value = converters.get().map(all -> all.read(message, type)).orElse(message.body());
    boolean json = readProperty(message, Codec.CONTENT_TYPE).orElse("").contains("json");
    return json && value instanceof byte[] && type != byte[].class
        ? JsonStringUnquoter.unquote(message.text())
        : value;
  }

  /** The message with an AMQP property, unless the caller has set it. */
  static Message withPropertyIfAbsent(Message message, String property, @Nullable String value) {
    return value == null || message.headers().containsKey(PROPERTY_HEADER_PREFIX + property)
        ? message
        : message.header(PROPERTY_HEADER_PREFIX + property, value);
  }

  /** An AMQP property; on other brokers, and from senders that are not ported, it is a header. */
  public static Optional<String> readProperty(Received message, String name) {
    return Stream.of(
            message.raw().properties().get(name),
            message.headers().get(PROPERTY_HEADER_PREFIX + name),
            message.headers().get(name))
        .filter(Objects::nonNull)
        .findFirst();
  }
}
