// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.LongString;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.PlainClient;
import io.bowline.transport.TransportConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** RabbitMQ's own client, beside ours. */
public final class PlainRabbit implements PlainClient {
  private final Connection connection;
  private final Channel channel;

  public PlainRabbit(TransportConfig config) {
    try {
      connection = new ConnectionFactory().newConnection(RabbitSettings.of(config).hosts());
      channel = connection.createChannel();
      channel.confirmSelect();
    } catch (IOException | TimeoutException e) {
      throw new IllegalStateException("A plain client cannot connect", e);
    }
  }

  /** A body is always there, and a table has no name twice. */
  @Override
  public Set<Feature> features() {
    return EnumSet.of(
        Feature.BINARY_HEADER, Feature.NULL_HEADER, Feature.ODD_HEADER_NAME, Feature.PROPERTIES);
  }

  @Override
  @SuppressWarnings("JavaUtilDate") // what the client takes for an AMQP timestamp
  public void write(String topic, Feature feature) {
    Map<String, Object> headers = new HashMap<>();
    BasicProperties.Builder properties = new BasicProperties.Builder().headers(headers);
    switch (feature) {
      case BINARY_HEADER -> {
        headers.put("bytes", new byte[] {0, (byte) 0xff, 7});
        headers.put("number", 7);
        headers.put("list", List.of(true, 1.5));
      }
      case NULL_HEADER -> headers.put("h", null);
      case ODD_HEADER_NAME -> headers.put("größe 1", "x");
      case PROPERTIES ->
          properties
              .contentType("text/plain")
              .contentEncoding("identity")
              .correlationId("c")
              .replyTo("r")
              .type("t")
              .appId("a")
              .timestamp(Date.from(Instant.ofEpochSecond(1_700_000_000)));
      default -> throw new IllegalArgumentException(feature.toString());
    }
    try {
      channel.basicPublish(topic, "0", true, properties.build(), "body".getBytes(UTF_8));
      channel.waitForConfirmsOrDie(Patience.limit().toMillis());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public String read(String topic, String group) {
    Delivery message = next(RabbitNames.queue(topic, group, 0));
    BasicProperties all = message.getProperties();
    Map<String, String> headers = new TreeMap<>();
    all.getHeaders()
        .forEach((name, value) -> {
          if (!name.startsWith("bowline-") && !name.startsWith("x-")) {
            headers.put(name, shown(value));
          }
        });
    return String.join(
        " ",
        headers.toString(),
        all.getContentType(),
        all.getContentEncoding(),
        all.getCorrelationId(),
        all.getReplyTo(),
        all.getType(),
        all.getAppId(),
        String.valueOf(all.getTimestamp()),
        new String(message.getBody(), UTF_8));
  }

  /** Binds a new queue to these lanes, which rejects every message. */
  public void bindFullQueue(String queue, String topic, int... lanes) {
    Map<String, Object> full =
        Map.of("x-queue-type", "classic", "x-max-length", 0, "x-overflow", "reject-publish");
    try {
      channel.queueDeclare(queue, true, false, false, full);
      for (int lane : lanes) {
        channel.queueBind(queue, topic, RabbitNames.routingKey(lane));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void deleteQueue(String queue) {
    try {
      channel.queueDelete(queue);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Delivery next(String queue) {
    List<Delivery> got = new CopyOnWriteArrayList<>();
    try {
      String tag = channel.basicConsume(queue, true, (_, message) -> got.add(message), _ -> {});
      Patience.until("a message", () -> !got.isEmpty());
      channel.basicCancel(tag);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return got.getFirst();
  }

  private static String shown(@Nullable Object value) {
    if (value instanceof byte[] bytes) {
      return HexFormat.of().formatHex(bytes);
    }
    return value instanceof LongString text
        ? "'" + text + "'"
        : value + (value == null ? "" : " " + value.getClass().getSimpleName());
  }

  @Override
  public void close() {
    connection.abort();
  }
}
