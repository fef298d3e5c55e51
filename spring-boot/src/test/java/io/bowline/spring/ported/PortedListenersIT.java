// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.spring.event.TypedKeysTest;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.DirectExchange;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.TopicExchange;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.ClassUtils;

/** Topics, queues, keys and headers of ported listeners, beside Spring's templates. */
final class PortedListenersIT {
  private final String topic = "ported-" + UUID.randomUUID();

  static class OnKafka extends Noting {
    @BowlineListener(topicPattern = "${topic}-.")
    void on(
        @Header(KafkaHeaders.RECEIVED_KEY) Long key,
        @Header(KafkaHeaders.RECEIVED_TOPIC) String topic,
        @Header(KafkaHeaders.RECEIVED_PARTITION) int partition,
        @Header(KafkaHeaders.OFFSET) long offset,
        @Header(KafkaHeaders.RECEIVED_TIMESTAMP) long time) {
      seen().add(List.of(key, topic, partition, offset, time));
    }
  }

  static class OnRabbit extends Noting {
    @Bean
    static Declarables topology(@Value("${topic}") String name) {
      TopicExchange exchange = new TopicExchange(name);
      Queue first = new Queue(name + "-a");
      Queue second = new Queue(name + "-b");
      return new Declarables(
          exchange,
          first,
          second,
          BindingBuilder.bind(first).to(exchange).with("a.*"),
          BindingBuilder.bind(second).to(exchange).with("b.*"));
    }

    @BowlineListener(
        queues = {"${topic}-a", "${topic}-b"},
        group = "billing",
        deadLetters = "${topic}-dead")
    void on(
        String text,
        @Header(AmqpHeaders.RECEIVED_ROUTING_KEY) String key,
        @Header(BowlineListener.KEY) byte[] customer) {
      String line = key + " " + HexFormat.of().formatHex(customer);
      boolean first = !seen().contains(line);
      seen().add(line);
      if (first && text.equals("bad")) {
        throw new Unprocessable("made by the test");
      }
    }
  }

  private ApplicationContextRunner service(Class<?>... beans) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
        .withUserConfiguration(beans)
        .withPropertyValues(
            "bowline.ported=true",
            "bowline.source=shop",
            "topic=" + topic,
            "bowline.connect-timeout=" + Patience.connect());
  }

  private ApplicationContextRunner onRabbit(Class<?>... beans) {
    boolean renamed =
        ClassUtils.isPresent(
            "org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration", null);
    return service(beans)
        .withConfiguration(Shop.boot(renamed ? "rabbitmq.Rabbit" : "amqp.Rabbit"))
        .withPropertyValues(
            "spring.rabbitmq.addresses="
                + Servers.rabbitmq()
                    .address()
                    .replace("rabbitmq:", "amqp:")
                    .replaceAll("/?(\\?.*)?$", ""));
  }

  @Test
  @SuppressWarnings("unchecked") // Boot's template has no types
  void longKeysOfSeveralTopicsKeepKafkasPartitions() {
    service(OnKafka.class)
        .withConfiguration(Shop.boot("kafka.Kafka"))
        .withPropertyValues(
            "spring.kafka.bootstrap-servers="
                + Servers.kafka().address().replaceAll("kafka://|\\?.*", ""),
            "spring.kafka.consumer.group-id=" + topic,
            "spring.kafka.producer.key-serializer=" + TypedKeysTest.LONG + "Serializer",
            "spring.kafka.consumer.key-deserializer=" + TypedKeysTest.LONG + "Deserializer",
            "bowline.topics[0].name=" + topic + "-a",
            "bowline.topics[1].name=" + topic + "-b")
        .run(context -> {
          KafkaTemplate<Long, String> old = context.getBean(KafkaTemplate.class);
          List<Object> expected = new ArrayList<>();
          for (Long key : TypedKeysTest.KEYS) {
            String to = topic + (key % 2 == 0 ? "-a" : "-b");
            var stored = old.send(to, key, "x").join().getRecordMetadata();
            expected.add(List.of(key, to, stored.partition(), stored.offset(), stored.timestamp()));
            assertEquals(
                stored.partition(),
                context.getBean(BowlineSender.class).send(to, key, "x").join().lane());
          }
          List<Object> seen = context.getBean(Noting.class).seen();
          Patience.until("all arrive", () -> seen.size() >= 2 * expected.size(), () -> seen);
          assertThat(seen).containsAll(expected);
        });
  }

  @Test
  @Tag("long")
  void queuesOfBeansAreReadAndReplayedAfterAQuietStartOnAnEmptyBroker() {
    ApplicationContextRunner service =
        onRabbit(OnRabbit.class)
            .withPropertyValues(
                "bowline.topics[0].name=" + topic + "-dead",
                "bowline.topics[0].lanes=1",
                "bowline.topics[0].groups=billing.replay");
    try (ConnectionLog log = new ConnectionLog()) {
      service.run(context -> {
        BowlineSender sender = context.getBean(BowlineSender.class);
        // The build passes system properties with the starter's prefix.
        assertThat(log.warnings())
            .allMatch(line -> line.contains("does not use the properties [bowline."));
        Message keyed = sender.message(topic, new byte[] {-56});
        sender.send(keyed.tag("a.placed"), "good").join();
        sender.send(keyed.tag("b.placed"), "bad").join();
        Bowline broker = context.getBean(Bowline.class);
        Patience.until(
            "one is dead",
            () -> broker.admin().backlog(topic + "-dead", "billing.replay").messages() == 1);
        broker.replay(topic + "-dead", "billing").all().run(Patience.limit());
        List<Object> seen = context.getBean(Noting.class).seen();
        Patience.until("all arrive", () -> seen.size() == 3, () -> seen);
        assertThat(seen).containsExactlyInAnyOrder("a.placed c8", "b.placed c8", "b.placed c8");
      });
    }
  }

  @Test
  @Tag("long")
  void aTagReachesAQueueThatWasBoundToAnExchangeOfBowline() {
    onRabbit()
        .withPropertyValues(
            "bowline.topics[0].name=" + topic,
            "bowline.topics[0].lanes=2",
            "bowline.topics[0].groups=mail")
        .run(context -> {
          AmqpAdmin admin = context.getBean(AmqpAdmin.class);
          Queue queue = new Queue(topic + "-old");
          admin.declareQueue(queue);
          admin.declareBinding(
              BindingBuilder.bind(queue).to(new DirectExchange(topic)).with("placed"));
          for (String tag : List.of("paid", "0", "1", "placed")) {
            context
                .getBean(BowlineSender.class)
                .send(Message.to(topic).key("anna").tag(tag), tag)
                .join();
          }
          assertEquals(
              "placed", context.getBean(RabbitTemplate.class).receiveAndConvert(queue.getName()));
          Patience.until(
              "the group has each once",
              () -> context.getBean(Bowline.class).admin().backlog(topic, "mail").messages() == 4);
        });
  }

  @Test
  void onlyBowlinesOwnKafkaClientsAreQuiet() {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Level usual = root.getLevel();
    String hosts = Servers.kafka().address().replaceAll("kafka://|\\?.*", "");
    root.setLevel(Level.INFO);
    try (ConnectionLog log = new ConnectionLog()) {
      service(OnKafka.class)
          .withPropertyValues(
              "spring.kafka.bootstrap-servers=" + hosts,
              "spring.kafka.consumer.group-id=" + topic,
              "bowline.topics[0].name=" + topic + "-a",
              "bowline.topics[0].lanes=1")
          .run(context -> {
            context.getBean(BowlineSender.class).send(topic + "-a", "7", "x").join();
            Patience.until("it arrives", () -> !context.getBean(Noting.class).seen().isEmpty());
            assertThat(log.all())
                .containsOnlyOnce("at-least-once")
                .doesNotContain("Config values", "joined group");
            new KafkaAdmin(Map.of("bootstrap.servers", hosts)).describeTopics(topic + "-a");
            assertThat(log.all()).containsOnlyOnce("AdminClientConfig values");
          });
    } finally {
      root.setLevel(usual);
    }
  }
}
