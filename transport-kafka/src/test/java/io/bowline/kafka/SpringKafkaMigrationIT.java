// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.TypeRoutes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.broker.LibraryMigrationScenario;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TopicSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.support.serializer.JacksonJsonDeserializer;
import org.springframework.kafka.support.serializer.JacksonJsonSerializer;
import tools.jackson.databind.json.JsonMapper;

/** From Spring Kafka with its JSON serializers, with the same group id. */
final class SpringKafkaMigrationIT implements LibraryMigrationScenario.OldAndNewClients {
  private static final int PARTITIONS = 4;
  private static final String DEFAULT_TYPE = "spring.json.value.default.type";
  private static final String STRATEGY = "partition.assignment.strategy";

  /** Members learn of a rebalance by a heartbeat, by default after 3 s. */
  private static final String HEARTBEAT = "heartbeat.interval.ms";

  /** The types that Spring's serializer and Bowline's starter write. */
  private static final TypeRoutes<Class<Order>> TYPES =
      TypeRoutes.<Class<Order>>empty()
          .on(Order.class.getName(), Order.class)
          .on(Order.class.getSimpleName(), Order.class);

  record Order(String number) {}

  private final String address = Servers.kafka().address();
  private final String hosts = String.join(",", BrokerAddress.parse(address).hosts(9092));
  private final String topic = "migrated-" + UUID.randomUUID();
  private final String group = topic + "-billing";
  private final PlainKafka kafka = new PlainKafka(address);
  private final DefaultKafkaProducerFactory<String, Order> producers =
      new DefaultKafkaProducerFactory<>(
          Map.of("bootstrap.servers", hosts),
          new StringSerializer(),
          new JacksonJsonSerializer<>());
  private final KafkaTemplate<String, Order> template = new KafkaTemplate<>(producers);
  private final Map<String, Object> oldConsumer = new HashMap<>();
  private Bowline bowline = connect("");
  private boolean overlap;

  SpringKafkaMigrationIT() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(PARTITIONS));
    oldConsumer.put("bootstrap.servers", hosts);
    oldConsumer.put("group.id", group);
    oldConsumer.put("auto.offset.reset", "latest");
    oldConsumer.put("spring.json.trusted.packages", Order.class.getPackageName());
    oldConsumer.put(HEARTBEAT, 100);
  }

  private Bowline connect(String properties) {
    return Patience.connect(address + "?" + HEARTBEAT + "=100" + properties);
  }

  @AfterEach
  void close() {
    producers.destroy();
    bowline.close();
    kafka.close();
  }

  @Test
  void aPairMovesConsumerFirstAndOnlyANewGroupSkipsWhatWaits() throws Exception {
    sendByOldProducer("key", "-1");
    new LibraryMigrationScenario(bowline, this).migrateConsumerFirst();

    CompletableFuture<String> first = new CompletableFuture<>();
    bowline
        .consumer(topic, topic + "-new")
        .fromNewest()
        .start(one -> first.complete(readText(one)));
    sendByOldProducer("key", "later");
    Patience.until("the new group has a message", first::isDone);
    assertEquals("later", first.join());
  }

  @Test
  void aPairMovesProducerFirstWithADefaultTypeAndBothConsumersAtOnce() throws Exception {
    oldConsumer.put(DEFAULT_TYPE, Order.class.getName());
    overlap = true;
    new LibraryMigrationScenario(bowline, this).migrateProducerFirst();
  }

  @Test
  @Tag("long")
  void aPairMovesProducerFirstWithTheTypeHeader() throws Exception {
    new LibraryMigrationScenario(bowline, this).migrateProducerFirst();
  }

  @Test
  @Tag("long")
  void bothConsumersRunAtOnceWithTheOldAssignmentStrategy() throws Exception {
    oldConsumer.put(STRATEGY, RoundRobinAssignor.class.getName());
    bowline.close();
    bowline = connect("&" + STRATEGY + "=" + RoundRobinAssignor.class.getName());
    overlap = true;
    new LibraryMigrationScenario(bowline, this).migrateConsumerFirst();
  }

  @Override
  public void sendByOldProducer(String key, String text) {
    template.send(topic, key, new Order(text)).join();
  }

  @Override
  public AutoCloseable startOldConsumer(Consumer<String> handler) {
    MessageListener<String, Order> listener = record -> handler.accept(record.value().number());
    ContainerProperties properties = new ContainerProperties(topic);
    properties.setMessageListener(listener);
    properties.setShutdownTimeout(Patience.limit().toMillis());
    KafkaMessageListenerContainer<String, Order> container =
        new KafkaMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                oldConsumer, new StringDeserializer(), new JacksonJsonDeserializer<Order>()),
            properties);
    container.start();
    Patience.until(
        "the old consumer has committed where it starts",
        () ->
            IntStream.range(0, PARTITIONS)
                .allMatch(partition -> kafka.committed(group, topic, partition) != null));
    return container::stop;
  }

  @Override
  public ConsumerBuilder prepareNewConsumer() {
    return bowline.consumer(topic, group).fromNewest();
  }

  @Override
  public String readText(Received message) {
    return JsonMapper.shared().readValue(message.body(), TYPES.of(message)).number();
  }

  @Override
  public Message newMessage(String text) {
    Message message =
        Message.to(topic)
            .type(Order.class.getSimpleName())
            .text(JsonMapper.shared().writeValueAsString(new Order(text)));
    return oldConsumer.containsKey(DEFAULT_TYPE)
        ? message
        : message.header("__TypeId__", Order.class.getName());
  }

  @Override
  public boolean consumersOverlap() {
    return overlap;
  }
}
