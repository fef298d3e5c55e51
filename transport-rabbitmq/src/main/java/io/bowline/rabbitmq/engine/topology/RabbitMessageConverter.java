// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.LongString;
import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.Outgoing;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts messages to AMQP and back: the body unchanged, headers as UTF-8 text, the key in a
 * header, the id as {@code message-id}, persistent, and never with a priority, which would reorder
 * a lane. Properties of a copy that the broker would act on are stored in headers.
 */
public final class RabbitMessageConverter {
  /** The header with the key, because the routing key is the lane. */
  public static final String KEY_HEADER = "bowline-key";

  /** How often the broker delivered a message before, on quorum queues. */
  static final String DELIVERY_COUNT_HEADER = "x-delivery-count";

  /**
   * The count of deliveries from RabbitMQ 4.3 on, where {@link #DELIVERY_COUNT_HEADER} counts
   * failures.
   */
  static final String ACQUIRED_COUNT_HEADER = "x-acquired-count";

  /** Headers that the broker adds to a delivery. */
  private static final Set<String> BROKER_HEADERS =
      Set.of(DELIVERY_COUNT_HEADER, ACQUIRED_COUNT_HEADER);

  private static final List<String> RESERVED_HEADERS =
      List.of(KEY_HEADER, DELIVERY_COUNT_HEADER, ACQUIRED_COUNT_HEADER);

  /**
   * The headers that are sent under another name. RabbitMQ routes copies by {@code CC} and {@code
   * BCC}, and closes the channel if their values are not lists. RabbitMQ 3 takes {@code x-death}
   * for its own record, and drops a message that it shows in a cycle.
   */
  private static final List<String> ESCAPED_HEADERS = List.of("CC", "BCC", "x-death");

  /** The prefix under which a header is stored that the broker would act on. */
  private static final String ESCAPED_HEADER_PREFIX = "bowline-header:";

  /** The prefix of headers with properties of an original. */
  private static final String PROPERTY_HEADER_PREFIX = "bowline-property:";

  /** The header from which readers take the sender's routing key, in place of the delivery's. */
  public static final String SENDERS_ROUTING_KEY_HEADER = PROPERTY_HEADER_PREFIX + "routing-key";

  static final int PERSISTENT_DELIVERY_MODE = 2;
  private static final int REPLACEMENT_CHARACTER = 0xfffd;

  /** The AMQP names of properties. */
  private static final String CONTENT_TYPE = "content-type";

  private static final String CONTENT_ENCODING = "content-encoding";
  private static final String CORRELATION_ID = "correlation-id";
  private static final String REPLY_TO = "reply-to";
  private static final String TIMESTAMP = "timestamp";
  private static final String TYPE = "type";
  private static final String APP_ID = "app-id";
  public static final String EXCHANGE = "exchange";
  public static final String ROUTING_KEY = "routing-key";

  /** {@code TOPIC/GROUP} of a {@link UserNamedQueue} that got the message from another exchange. */
  public static final String NAMED_QUEUE_PROPERTY = "queue-of";

  /**
   * The properties that a copy of a message, such as a dead letter, stores in headers: those by
   * which the broker would reorder, delete, refuse or redirect it, and those derived from them.
   */
  private static final List<String> PROPERTIES_KEPT_IN_HEADERS =
      List.of(
          "priority",
          "expiration",
          "user-id",
          EXCHANGE,
          ROUTING_KEY,
          NAMED_QUEUE_PROPERTY,
          RoutingKeyInterpreter.TAG_PROPERTY,
          RoutingKeyInterpreter.EARLIER_TAGS_PROPERTY);

  /** Headers by which a sender sets a property. As headers they also pass through an outbox. */
  private static final Map<String, BiConsumer<AMQP.BasicProperties.Builder, String>>
      PROPERTY_SETTERS_BY_HEADER =
          Map.of(
              PROPERTY_HEADER_PREFIX + CONTENT_TYPE, AMQP.BasicProperties.Builder::contentType,
              PROPERTY_HEADER_PREFIX + CONTENT_ENCODING,
                  AMQP.BasicProperties.Builder::contentEncoding,
              PROPERTY_HEADER_PREFIX + CORRELATION_ID, AMQP.BasicProperties.Builder::correlationId);

  private RabbitMessageConverter() {}

  /** The reason why a message can never be written, or null if it can. */
  public static @Nullable String refusalReason(Outgoing message) {
    for (String name : RESERVED_HEADERS) {
      if (message.headers().containsKey(name)) {
        return "has a header '" + name + "', which this transport or RabbitMQ writes itself";
      }
    }
    for (String name : PROPERTY_SETTERS_BY_HEADER.keySet()) {
      if (message.headers().containsKey(name)
          && !RabbitNames.isShortEnough(message.headers().getOrDefault(name, ""))) {
        return "has more than the 255 bytes of an AMQP property in header '" + name + "'";
      }
    }
    return null;
  }

  /**
   * Builds a message's AMQP properties. Header values are strings, since a {@link LongString} costs
   * the client a buffer of 4 KiB each.
   */
  public static AMQP.BasicProperties toAmqpProperties(
      Outgoing message, Map<String, Object> routeHeaders) {
    Map<String, Object> headers;
    AMQP.BasicProperties.Builder properties = new AMQP.BasicProperties.Builder();
    if (message.raw().isPresent()) {
      RawMessage raw = message.raw().get();
      headers = new LinkedHashMap<>(raw.rest(message.headers()));
      // The original's routing key stays a property, so that a copy gets no tag header that the
      // original lacked.
      headers.remove(Message.TAG, raw.properties().get(ROUTING_KEY));
      raw.headers().forEach(header -> headers.put(header.name(), header.value().orElse(null)));
      copyProperties(raw.properties(), properties, headers);
    } else {
      headers = new LinkedHashMap<>(message.headers());
    }
    for (String name : ESCAPED_HEADERS) {
      if (headers.containsKey(name)) {
        headers.put(ESCAPED_HEADER_PREFIX + name, headers.remove(name));
      }
    }
    PROPERTY_SETTERS_BY_HEADER.forEach((name, setter) -> {
      if (headers.remove(name) instanceof String value) {
        setter.accept(properties, value);
      }
    });
    headers.putAll(routeHeaders);
    if (message.key() != null) {
      headers.put(KEY_HEADER, message.key());
    }
    properties.deliveryMode(PERSISTENT_DELIVERY_MODE).headers(headers);
    // The property is limited to 255 bytes; a longer id is still in the stamp.
    if (RabbitNames.isShortEnough(message.messageId())) {
      properties.messageId(message.messageId());
    }
    return properties.build();
  }

  private static void copyProperties(
      Map<String, String> original,
      AMQP.BasicProperties.Builder builder,
      Map<String, Object> headers) {
    builder
        .contentType(original.get(CONTENT_TYPE))
        .contentEncoding(original.get(CONTENT_ENCODING))
        .correlationId(original.get(CORRELATION_ID))
        .replyTo(original.get(REPLY_TO))
        .type(original.get(TYPE))
        .appId(original.get(APP_ID));
    String seconds = original.get(TIMESTAMP);
    if (seconds != null) {
      builder.timestamp(Date.from(Instant.ofEpochSecond(Long.parseLong(seconds))));
    }
    for (String name : PROPERTIES_KEPT_IN_HEADERS) {
      if (original.containsKey(name)) {
        headers.put(PROPERTY_HEADER_PREFIX + name, original.get(name));
      }
    }
  }

  /**
   * Reads a message that was received from this lane of a topic.
   *
   * @param namedQueueGroup the group, if it consumes a {@link UserNamedQueue}
   */
  public static RawMessage toRawMessage(
      String topic, @Nullable String namedQueueGroup, int lane, Delivery message) {
    AMQP.BasicProperties from = message.getProperties();
    Map<String, String> properties = new HashMap<>();
    putIfNotNull(properties, CONTENT_TYPE, from.getContentType());
    putIfNotNull(properties, CONTENT_ENCODING, from.getContentEncoding());
    putIfNotNull(properties, CORRELATION_ID, from.getCorrelationId());
    putIfNotNull(properties, REPLY_TO, from.getReplyTo());
    putIfNotNull(properties, TYPE, from.getType());
    putIfNotNull(properties, APP_ID, from.getAppId());
    putIfNotNull(properties, "priority", from.getPriority());
    putIfNotNull(properties, "expiration", from.getExpiration());
    putIfNotNull(properties, "user-id", from.getUserId());
    Date time = from.getTimestamp();
    putIfNotNull(properties, TIMESTAMP, time == null ? null : time.toInstant().getEpochSecond());
    RoutingKeyInterpreter keys =
        new RoutingKeyInterpreter(message.getEnvelope(), headersOrEmpty(from));
    if (keys.isChosenBySender(lane)) {
      properties.put(EXCHANGE, topic);
      properties.put(ROUTING_KEY, message.getEnvelope().getRoutingKey());
    }
    List<RawMessage.Header> headers = new ArrayList<>();
    headersOrEmpty(from)
        .forEach((name, value) -> {
          if (isPropertyHeader(name)) {
            properties.put(name.substring(PROPERTY_HEADER_PREFIX.length()), toText(value));
          } else if (isProducerHeader(name, from)) {
            headers.add(new RawMessage.Header(unescapeName(name), Optional.ofNullable(value)));
          }
        });
    keys.addTagProperties(properties);
    if (namedQueueGroup != null && !message.getEnvelope().getExchange().equals(topic)) {
      properties.put(NAMED_QUEUE_PROPERTY, topic + "/" + namedQueueGroup);
    }
    String text = readKey(from);
    return new RawMessage(
        Optional.ofNullable(text).map(given -> given.getBytes(UTF_8)), headers, true, properties);
  }

  /** Whether the {@link #ROUTING_KEY} among these properties is only the name of a queue. */
  public static boolean isRoutingKeyAQueueName(Map<String, String> properties) {
    return "".equals(properties.get(RoutingKeyInterpreter.TAG_PROPERTY));
  }

  /** Adds the exchanges that a message has passed; a queue stands for the default exchange. */
  public static RawMessage withPassedExchanges(RawMessage raw, Delivery message) {
    List<String> passed = new ArrayList<>(List.of(message.getEnvelope().getExchange()));
    for (Map<?, ?> death :
        DeadLetterRoute.toAmqpTables(
            headersOrEmpty(message.getProperties()).get(DeadLetterRoute.DEATHS_HEADER))) {
      String exchange = toText(death.get(EXCHANGE));
      passed.add(exchange.isEmpty() ? toText(death.get("queue")) : exchange);
    }
    Map<String, String> properties = new HashMap<>(raw.properties());
    properties.put(RawMessage.ROUTED_FROM, String.join("\n", passed));
    return new RawMessage(raw.key(), raw.headers(), raw.hasBody(), properties);
  }

  private static void putIfNotNull(
      Map<String, String> properties, String name, @Nullable Object value) {
    if (value != null) {
      properties.put(name, value.toString());
    }
  }

  private static boolean isPropertyHeader(String header) {
    return header.startsWith(PROPERTY_HEADER_PREFIX)
        && PROPERTIES_KEPT_IN_HEADERS.contains(header.substring(PROPERTY_HEADER_PREFIX.length()));
  }

  /**
   * Whether a header was set by the message's sender, not by this transport or the broker. A header
   * that was sent under an escaped name is left out if the broker has since written one under the
   * original name.
   */
  private static boolean isProducerHeader(String header, AMQP.BasicProperties properties) {
    boolean replaced =
        isEscaped(header) && headersOrEmpty(properties).containsKey(unescapeName(header));
    return !header.equals(KEY_HEADER)
        && !BROKER_HEADERS.contains(header)
        && !isPropertyHeader(header)
        && !replaced;
  }

  private static boolean isEscaped(String header) {
    return header.startsWith(ESCAPED_HEADER_PREFIX)
        && ESCAPED_HEADERS.contains(header.substring(ESCAPED_HEADER_PREFIX.length()));
  }

  private static String unescapeName(String header) {
    return isEscaped(header) ? header.substring(ESCAPED_HEADER_PREFIX.length()) : header;
  }

  /**
   * The id of a message, or null if it has none that identifies it. The client replaces bytes that
   * are no UTF-8, after which different ids can be equal.
   */
  public static @Nullable String readMessageId(AMQP.BasicProperties properties) {
    String id = properties.getMessageId();
    return id == null || id.isBlank() || id.indexOf(REPLACEMENT_CHARACTER) >= 0 ? null : id;
  }

  /** The key that this transport wrote, or null. */
  public static @Nullable String readKey(AMQP.BasicProperties properties) {
    Object key = headersOrEmpty(properties).get(KEY_HEADER);
    return key == null ? null : toText(key);
  }

  /** All headers of the producer, as text. */
  public static Map<String, String> readHeaders(AMQP.BasicProperties properties) {
    Map<String, String> shown = new HashMap<>();
    headersOrEmpty(properties)
        .forEach((name, value) -> {
          if (isProducerHeader(name, properties)) {
            shown.put(unescapeName(name), toText(value));
          }
        });
    return Collections.unmodifiableMap(shown);
  }

  /**
   * How often a message was returned to its queue. A count is the broker's only in a redelivery;
   * before that, it is what the publisher wrote.
   *
   * @param countHeader the header in which the queue counts, or null if it does not
   */
  public static int readRequeueCount(
      AMQP.BasicProperties properties, boolean redelivered, @Nullable String countHeader) {
    if (!redelivered) {
      return 0;
    }
    Object count = countHeader == null ? null : headersOrEmpty(properties).get(countHeader);
    long counted = count instanceof Number number ? number.longValue() : 1;
    return Math.clamp(counted, 1, GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT);
  }

  /**
   * How many returns of a message count towards its queue's delivery limit. From RabbitMQ 4.3 on,
   * those by a nack or a consumer's timeout do not, and leave the header absent.
   */
  public static int readFailureCount(AMQP.BasicProperties properties, int requeueCount) {
    Map<String, Object> headers = headersOrEmpty(properties);
    if (!headers.containsKey(ACQUIRED_COUNT_HEADER)) {
      return requeueCount;
    }
    return headers.get(DELIVERY_COUNT_HEADER) instanceof Number failures
        ? Math.clamp(failures.longValue(), 0, requeueCount)
        : 0;
  }

  private static Map<String, Object> headersOrEmpty(AMQP.BasicProperties properties) {
    Map<String, Object> headers = properties.getHeaders();
    return headers == null ? Map.of() : headers;
  }

  /** Converts a header of any AMQP type to text; lists and tables as Java prints them. */
  @SuppressWarnings("JavaUtilDate") // what the client makes of an AMQP timestamp
  static String toText(@Nullable Object value) {
    if (value instanceof LongString string) {
      return new String(string.getBytes(), UTF_8);
    }
    if (value instanceof byte[] bytes) {
      return new String(bytes, UTF_8);
    }
    if (value instanceof Date date) {
      return Instant.ofEpochMilli(date.getTime()).toString();
    }
    if (value instanceof List<?> list) {
      return list.stream().map(RabbitMessageConverter::toText).toList().toString();
    }
    if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(entry -> entry.getKey() + "=" + toText(entry.getValue()))
          .sorted()
          .collect(Collectors.joining(", ", "{", "}"));
    }
    return value == null ? "" : value.toString();
  }
}
