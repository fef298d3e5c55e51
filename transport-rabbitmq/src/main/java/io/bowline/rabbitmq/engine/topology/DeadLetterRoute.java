// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Delivery;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where the arguments of a queue send its dead letters, and how RabbitMQ would mark them. Pure.
 *
 * @param key the routing key; empty if a message keeps its own
 */
public record DeadLetterRoute(String exchange, Optional<String> key) {
  static final String DEATHS_HEADER = "x-death";

  /**
   * A copy of {@link #DEATHS_HEADER}, which RabbitMQ 4 replaces when it dead-letters a client's
   * message.
   */
  private static final String EARLIER_DEATHS_HEADER = "bowline-deaths";

  private static final String REJECTED_REASON = "rejected";

  /**
   * Stands for a queue that has a dead-letter exchange whose name cannot be read. A message gets
   * there only by being rejected.
   */
  public static final DeadLetterRoute UNREADABLE = new DeadLetterRoute("\n", Optional.empty());

  public static Optional<DeadLetterRoute> of(Map<String, Object> arguments) {
    Optional<String> key =
        Optional.ofNullable(arguments.get("x-dead-letter-routing-key")).map(Object::toString);
    return Optional.ofNullable(arguments.get("x-dead-letter-exchange"))
        .map(exchange -> new DeadLetterRoute(exchange.toString(), key));
  }

  public String routingKeyOf(Delivery message) {
    return key.orElse(message.getEnvelope().getRoutingKey());
  }

  /** The properties of the dead letter; without the user id, which only that user may send. */
  public AMQP.BasicProperties toDeadLetterProperties(Delivery message, String queue, Instant now) {
    AMQP.BasicProperties original = message.getProperties();
    Map<String, Object> headers =
        new HashMap<>(Objects.requireNonNullElse(original.getHeaders(), Map.of()));
    headers.remove(RabbitMessageConverter.DELIVERY_COUNT_HEADER);
    headers.remove(RabbitMessageConverter.ACQUIRED_COUNT_HEADER);
    key.ifPresent(_ -> headers.remove("CC"));
    Map<String, Object> death =
        new HashMap<>(
            Map.of(
                "queue",
                queue,
                "reason",
                REJECTED_REASON,
                "exchange",
                message.getEnvelope().getExchange()));
    death.forEach((name, value) -> {
      headers.putIfAbsent("x-first-death-" + name, value);
      headers.put("x-last-death-" + name, value);
    });
    death.put("count", 1L);
    death.put("time", Date.from(now));
    death.put("routing-keys", List.of(message.getEnvelope().getRoutingKey()));
    Optional.ofNullable(original.getExpiration())
        .ifPresent(millis -> death.put("original-expiration", millis));
    List<Map<?, ?>> deaths = mergeDeaths(List.of(death), toAmqpTables(headers.get(DEATHS_HEADER)));
    headers.put(DEATHS_HEADER, deaths);
    headers.put(EARLIER_DEATHS_HEADER, deaths);
    return original
        .builder()
        .headers(headers)
        .expiration(null)
        .userId(null)
        .deliveryMode(RabbitMessageConverter.PERSISTENT_DELIVERY_MODE)
        .build();
  }

  /**
   * Restores the {@code x-death} counts of a dead letter that has come back to its queue, since
   * listeners limit their retries by those counts.
   */
  public static Delivery withRestoredDeathHistory(Delivery message) {
    Map<String, Object> found = message.getProperties().getHeaders();
    if (found == null || !found.containsKey(EARLIER_DEATHS_HEADER)) {
      return message;
    }
    Map<String, Object> headers = new HashMap<>(found);
    List<Map<?, ?>> earlier = toAmqpTables(headers.remove(EARLIER_DEATHS_HEADER));
    List<Map<?, ?>> later = toAmqpTables(headers.get(DEATHS_HEADER));
    if (!earlier.isEmpty() && indexOf(earlier.getFirst(), later) < 0) {
      headers.put(DEATHS_HEADER, mergeDeaths(later, earlier));
    }
    return new Delivery(
        message.getEnvelope(),
        message.getProperties().builder().headers(headers).build(),
        message.getBody());
  }

  /**
   * Merges two {@code x-death} lists into one entry for each queue and reason, the latest first.
   */
  private static List<Map<?, ?>> mergeDeaths(List<Map<?, ?>> later, List<Map<?, ?>> earlier) {
    List<Map<?, ?>> all = new ArrayList<>(later);
    for (Map<?, ?> death : earlier) {
      int same = indexOf(death, later);
      if (same < 0) {
        all.add(death);
      } else {
        Map<Object, Object> both = new HashMap<>(death);
        both.put("count", deathCount(death) + deathCount(later.get(same)));
        all.set(same, both);
      }
    }
    return all;
  }

  private static int indexOf(Map<?, ?> death, List<Map<?, ?>> deaths) {
    return deaths.stream()
        .map(DeadLetterRoute::reasonAndQueue)
        .toList()
        .indexOf(reasonAndQueue(death));
  }

  private static String reasonAndQueue(Map<?, ?> death) {
    return death.get("reason") + " " + death.get("queue");
  }

  private static long deathCount(Map<?, ?> death) {
    return death.get("count") instanceof Number count ? count.longValue() : 1;
  }

  static List<Map<?, ?>> toAmqpTables(@Nullable Object header) {
    return header instanceof List<?> all
        ? all.stream().filter(Map.class::isInstance).<Map<?, ?>>map(one -> (Map<?, ?>) one).toList()
        : List.of();
  }
}
