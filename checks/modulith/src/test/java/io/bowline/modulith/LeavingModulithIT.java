// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Codec;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.TopicExchange;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import tools.jackson.databind.json.JsonMapper;

/**
 * Before, during and after the shop's move to Bowline, each event arrives once at an old receiver,
 * in the form that it knows, and at a receiver that has moved first.
 */
final class LeavingModulithIT {
  private static final String OLD_CLASS = "io.bowline.modulith.before.orders.OrderPlaced";
  private static final String TYPE_HEADER = "__TypeId__";

  @BowlineEvent(
      topic = "any",
      key = "customer",
      type = "order.placed",
      formerTypes = {OLD_CLASS + "$OnKafka", OLD_CLASS + "$OnRabbit"})
  record Order(int id, String customer) {}

  private final List<Order> atOldReceiver = new ArrayList<>();
  private final List<Order> atMovedReceiver = new CopyOnWriteArrayList<>();

  @Test
  void anExistingQueueOfRabbitMqGetsEachEventOnce() {
    String address = Servers.rabbitmq().address();
    String plainAddress = address.replace("rabbitmq:", "amqp:").replaceAll("/?(\\?.*)?$", "");
    CachingConnectionFactory plain = new CachingConnectionFactory(URI.create(plainAddress));
    try (Bowline billing = Patience.connect(address);
        ShopReleases shop =
            new ShopReleases("rabbitmq", "spring.rabbitmq.addresses=" + plainAddress)) {
      RabbitAdmin admin = new RabbitAdmin(plain);
      Queue warehouse = declareQueue(admin, "shop-events", "orders.new");
      Queue points = declareQueue(admin, "shop-points", "points.*");
      startMovedReceiver(billing, TopicSpec.of("shop-events").lanes(1));

      List<Integer> placed = shop.moveToBowline();

      RabbitTemplate receiver = new RabbitTemplate(plain);
      assertEachArrivesOnce(
          placed,
          () -> {
            for (Message got; (got = receiver.receive(warehouse.getName())) != null; ) {
              MessageProperties properties = got.getMessageProperties();
              assertEquals("application/json", properties.getContentType());
              assertOldClass("$OnRabbit", properties.getHeaders().get(TYPE_HEADER));
              atOldReceiver.add(JsonMapper.shared().readValue(got.getBody(), Order.class));
            }
          });
      assertEquals(List.of(), shop.ordersWithoutOneMail());
      Patience.until(
          "the events with a computed routing key have arrived",
          () ->
              requireNonNull(admin.getQueueInfo(points.getName())).getMessageCount()
                  == placed.size());
    } finally {
      plain.destroy();
    }
  }

  @Test
  @Tag("long")
  void aPlainConsumerOfKafkaGetsEachEventOnceAndEachKeyInItsPartition() {
    String address = Servers.kafka().address();
    String hosts = address.replaceAll("kafka://|\\?.*", "");
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", hosts, "group.id", "warehouse", "auto.offset.reset", "earliest");
    try (Bowline billing = Patience.connect(address);
        ShopReleases shop = new ShopReleases("kafka", "spring.kafka.bootstrap-servers=" + hosts);
        KafkaConsumer<String, String> receiver =
            new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      startMovedReceiver(billing, TopicSpec.of("customer-orders").lanes(8));

      List<Integer> placed = shop.moveToBowline();

      receiver.subscribe(List.of("customer-orders"));
      Map<String, Integer> partitions = new HashMap<>();
      assertEachArrivesOnce(
          placed,
          () -> {
            for (ConsumerRecord<String, String> got : receiver.poll(Duration.ofMillis(100))) {
              Header type = requireNonNull(got.headers().lastHeader(TYPE_HEADER), TYPE_HEADER);
              assertOldClass("$OnKafka", new String(type.value(), UTF_8));
              Order order = JsonMapper.shared().readValue(got.value(), Order.class);
              assertEquals(order.customer(), got.key());
              partitions.putIfAbsent(got.key(), got.partition());
              assertEquals(partitions.get(got.key()), got.partition());
              atOldReceiver.add(order);
            }
          });
      assertEquals(List.of(), shop.ordersWithoutOneMail());
    }
  }

  private static Queue declareQueue(RabbitAdmin admin, String exchangeName, String routingKey) {
    TopicExchange exchange = new TopicExchange(exchangeName);
    Queue queue = new Queue(exchangeName + "-old");
    admin.declareExchange(exchange);
    admin.declareQueue(queue);
    admin.declareBinding(BindingBuilder.bind(queue).to(exchange).with(routingKey));
    return queue;
  }

  private void startMovedReceiver(Bowline billing, TopicSpec topic) {
    Codec<Order> codec = JacksonCodec.of(Order.class);
    billing.admin().ensure(topic.groups("billing"));
    billing
        .consumer(topic.topic(), "billing")
        .start(message -> atMovedReceiver.add(message.body(codec)));
  }

  /** The two releases have two packages only so that they can run in one JVM. */
  private static void assertOldClass(String nested, @Nullable Object typeHeader) {
    assertEquals(OLD_CLASS + nested, String.valueOf(typeHeader).replace(".after.", ".before."));
  }

  private void assertEachArrivesOnce(List<Integer> placed, Runnable pollOldReceiver) {
    Patience.until(
        "both receivers have all orders",
        () -> {
          pollOldReceiver.run();
          return ids(atOldReceiver).containsAll(placed) && ids(atMovedReceiver).containsAll(placed);
        },
        () -> List.of(ids(atOldReceiver), ids(atMovedReceiver)));
    pollOldReceiver.run();
    assertEquals(placed, ids(atOldReceiver));
    assertEquals(placed, ids(atMovedReceiver));
    for (List<Order> received : List.of(atOldReceiver, atMovedReceiver)) {
      List<Integer> afterMove =
          received.stream()
              .filter(order -> order.id() > placed.size() - ShopReleases.CUSTOMERS.size())
              .filter(order -> order.customer().equals("anna"))
              .map(Order::id)
              .toList();
      assertEquals(afterMove.stream().sorted().toList(), afterMove);
    }
  }

  private static List<Integer> ids(List<Order> orders) {
    return orders.stream().map(Order::id).sorted().toList();
  }
}
