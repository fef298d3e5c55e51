// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.codec.KeyFormat;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The key and the properties of a message, as the headers that Spring's containers add. */
public record DerivedHeaders(KeyFormat keys, ListenerProperties properties) {
  private static final String KAFKA_KEY = "kafka_receivedMessageKey";

  private static final Map<String, Function<Received, Optional<?>>> OTHERS =
      Map.of(
          "kafka_receivedTopic", message -> Optional.of(message.topic()),
          "kafka_receivedPartitionId", message -> Optional.of(message.origin().lane()),
          "kafka_offset",
              message ->
                  Optional.of(message.origin().position())
                      .filter(at -> at.matches("\\d{1,18}"))
                      .map(Long::valueOf),
          "kafka_receivedTimestamp",
              message -> Optional.of(message.timestamp().map(Instant::toEpochMilli).orElse(-1L)),
          "amqp_receivedRoutingKey", message -> Optional.of(message.tag().orElse("")),
          "amqp_timestamp", message -> message.timestamp().map(Date::from),
          "amqp_correlationId",
              message -> Optional.ofNullable(message.raw().properties().get("correlation-id")));

  static boolean has(String name) {
    return name.equals(BowlineListener.KEY) || name.equals(KAFKA_KEY) || OTHERS.containsKey(name);
  }

  /** The header of this name for a parameter of this class, if it is derived and has a value. */
  Map<String, Object> named(String name, Class<?> type, Received message) {
    if (!has(name)) {
      return Map.of();
    }
    Optional<?> value = OTHERS.getOrDefault(name, any -> keys.read(message, type)).apply(message);
    return value.isEmpty() ? Map.of() : Map.of(name, value.get());
  }

  /** For a parameter with all headers: the key, and in a ported service those that it had. */
  Map<String, Object> all(Received message) {
    Map<String, Object> all = new HashMap<>(named(BowlineListener.KEY, Object.class, message));
    if (properties.ported()) {
      boolean kafka = properties.portedFrom() == SpringProject.KAFKA;
      if (kafka && !all.isEmpty()) {
        all.put(KAFKA_KEY, all.get(BowlineListener.KEY));
      }
      OTHERS.keySet().stream()
          .filter(name -> name.startsWith(kafka ? "kafka_" : "amqp_"))
          .forEach(name -> all.putAll(named(name, Object.class, message)));
    }
    return all;
  }
}
