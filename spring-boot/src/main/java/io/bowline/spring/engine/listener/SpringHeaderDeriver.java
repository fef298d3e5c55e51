// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.codec.MessageKeyConverter;
import io.bowline.spring.engine.ported.SpringAmqpValueFormat;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The key and the properties of a message, as the headers that Spring's containers add. */
public record SpringHeaderDeriver(MessageKeyConverter keyConverter, ListenerProperties properties) {
  private static final String KAFKA_KEY_HEADER = "kafka_receivedMessageKey";

  private static final Map<String, Function<Received, Optional<?>>> READERS_BY_SPRING_HEADER =
      Map.of(
          "kafka_receivedTopic",
          message -> Optional.of(message.topic()),
          "kafka_receivedPartitionId",
          message -> Optional.of(message.origin().lane()),
          "kafka_offset",
          message ->
              Optional.of(message.origin().position())
                  .filter(at -> at.matches("\\d{1,18}"))
                  .map(Long::valueOf),
          "kafka_receivedTimestamp",
          message -> Optional.of(message.timestamp().map(Instant::toEpochMilli).orElse(-1L)),
          "amqp_receivedRoutingKey",
          message ->
              Optional.of(
                  message
                      .tag()
                      .orElseGet(() -> message.raw().properties().getOrDefault("routing-key", ""))),
          "amqp_timestamp",
          message -> message.timestamp().map(Date::from),
          "amqp_correlationId",
          message -> Optional.ofNullable(message.raw().properties().get("correlation-id")),
          "amqp_receivedExchange",
          message ->
              Optional.of(
                  message
                      .raw()
                      .properties()
                      .getOrDefault(RawMessage.ROUTED_FROM, message.topic())
                      .split("\n", 2)[0]),
          "amqp_redelivered",
          message -> Optional.of(message.attempt() > 1));

  /**
   * These headers have no prefix, so only a ported service gets them in place of a sender's header
   * of that name.
   */
  private static final Map<String, Function<Received, Optional<?>>>
      READERS_BY_UNPREFIXED_AMQP_HEADER =
          Map.of(
              "contentType", message -> SpringAmqpValueFormat.readProperty(message, "content-type"),
              "x-death",
                  message ->
                      message.raw().headers().stream()
                          .filter(header -> header.name().equals("x-death"))
                          .flatMap(header -> header.value().stream())
                          .findFirst()
                          .map(SpringHeaderDeriver::toPlainValue));

  /** Converts a header's value, with strings in place of the AMQP client's own class for text. */
  private static Object toPlainValue(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(SpringHeaderDeriver::toPlainValue).toList();
    }
    if (value instanceof Map<?, ?> table) {
      Map<Object, Object> copy = new HashMap<>();
      table.forEach((name, field) -> copy.put(name, toPlainValue(field)));
      return copy;
    }
    return value instanceof Number || value instanceof Date ? value : String.valueOf(value);
  }

  static boolean isDerived(String name) {
    return name.equals(BowlineListener.KEY)
        || name.equals(KAFKA_KEY_HEADER)
        || READERS_BY_SPRING_HEADER.containsKey(name);
  }

  /** The header of this name for a parameter of this class, if it is derived and has a value. */
  Map<String, Object> deriveHeader(String name, Class<?> type, Received message) {
    Optional<?> value = Optional.empty();
    if (isDerived(name)) {
      value =
          READERS_BY_SPRING_HEADER
              .getOrDefault(name, _ -> keyConverter.read(message, type))
              .apply(message);
    } else if (properties.ported() && properties.portedFrom() == SpringProject.RABBITMQ) {
      value =
          READERS_BY_UNPREFIXED_AMQP_HEADER
              .getOrDefault(name, _ -> Optional.empty())
              .apply(message);
    }
    return value.isEmpty() ? Map.of() : Map.of(name, value.get());
  }

  /**
   * The derived headers for a parameter that takes all: the key, and in a ported service those that
   * Spring's container added.
   */
  Map<String, Object> deriveAll(Received message) {
    Map<String, Object> all =
        new HashMap<>(deriveHeader(BowlineListener.KEY, Object.class, message));
    if (properties.ported()) {
      boolean kafka = properties.portedFrom() == SpringProject.KAFKA;
      if (kafka && !all.isEmpty()) {
        all.put(KAFKA_KEY_HEADER, all.get(BowlineListener.KEY));
      }
      READERS_BY_SPRING_HEADER.keySet().stream()
          .filter(name -> name.startsWith(kafka ? "kafka_" : "amqp_"))
          .forEach(name -> all.putAll(deriveHeader(name, Object.class, message)));
      READERS_BY_UNPREFIXED_AMQP_HEADER
          .keySet()
          .forEach(name -> all.putAll(deriveHeader(name, Object.class, message)));
    }
    return all;
  }
}
