// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.Audited;
import io.bowline.consumer.Handler;
import io.bowline.dedupe.Remembers;
import io.bowline.message.Received;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbitCluster;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.FanoutExchange;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** {@code bowline.audit} in a service whose topics only the code names. */
final class DeclaredTopicAuditIT {
  private final String topic = "declared-" + UUID.randomUUID();
  private final ApplicationContextRunner service =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
          .withConfiguration(Shop.boot("jackson.Jackson"))
          .withPropertyValues(
              "topic=" + topic,
              "spring.application.name=shop",
              "bowline.address=" + Servers.kafka().address(),
              "bowline.connect-timeout=" + Patience.connect(),
              "bowline.create-topics=always",
              "bowline.audit=enforce");

  static class Listening {
    @BowlineListener(topic = "${topic}", group = "${topic}", deadLetters = "${topic}-dead")
    void on(String text) {}
  }

  /** Remembers for long enough, unless the topic is known to keep messages for a month. */
  private record Deduplicating(Duration remembers, String memory) implements Handler, Remembers {
    @Override
    public void handle(Received message) {}
  }

  @Test
  void theTopicOfAListenerOnlyWarnsUntilItIsListed() {
    try (Bowline bowline = Patience.connect(Servers.kafka().address())) {
      bowline
          .admin()
          .ensure(
              TopicSpec.of(topic).lanes(1), TopicStorage.defaults().retention(Duration.ofDays(30)));
    }
    ApplicationContextRunner listening = service.withUserConfiguration(Listening.class);
    try (ConnectionLog log = new ConnectionLog()) {
      listening.run(context -> {
        awaitFindings(log, topic);
        context
            .getBean(Bowline.class)
            .consumer(topic, topic + "-later")
            .start(new Deduplicating(Duration.ofDays(8), "the store"))
            .close();
      });
    }
    listening
        .withPropertyValues("bowline.topics[0].name=" + topic)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("AuditRefused"));
  }

  @Test
  void theTopicOfAnEventIsAuditedByItsFirstSend() {
    try (ConnectionLog log = new ConnectionLog()) {
      service.run(context -> {
        assertThat(log.all()).contains("bowline.audit has nothing to check");
        context.getBean(BowlineSender.class).send(new CreatedTopicsTest.Shipped()).join();
        awaitFindings(log, "parcels");
      });
    }
  }

  static class ReadingAQueue {
    @BowlineListener(topic = "${topic}", queues = "expiring", group = "billing")
    void on(String text) {}
  }

  @Test
  @Tag("long")
  void theQueueThatAListenerNamesIsNotTakenForSomebodyElses() throws Exception {
    try (LocalRabbitCluster cluster = LocalRabbitCluster.startNewest();
        ConnectionLog log = new ConnectionLog()) {
      String node = cluster.address().replace("rabbitmq:", "amqp:").replaceAll(",.*", "");
      CachingConnectionFactory factory = new CachingConnectionFactory(URI.create(node));
      try {
        RabbitAdmin admin = new RabbitAdmin(factory);
        FanoutExchange exchange = new FanoutExchange(topic);
        Queue queue = QueueBuilder.durable("expiring").ttl(1000).build();
        admin.declareExchange(exchange);
        admin.declareQueue(queue);
        admin.declareBinding(BindingBuilder.bind(queue).to(exchange));
      } finally {
        factory.destroy();
      }
      ApplicationContextRunner unlisted =
          service.withPropertyValues("bowline.address=" + cluster.address());
      unlisted
          .withUserConfiguration(ReadingAQueue.class)
          .run(context -> {
            Patience.until("it advises", () -> log.all().contains("ApplicationRunner"), log::all);
            Bowline bowline = context.getBean(Bowline.class);
            assertThatThrownBy(
                    () -> bowline.audit(AuditMode.ENFORCE, List.of(Audited.topic(topic))))
                .hasMessageContaining("message-ttl");
          });
      ApplicationContextRunner listed =
          unlisted.withPropertyValues(
              "bowline.topics[0].name=" + topic, "bowline.topics[0].groups=shipping");
      listed.run(context -> assertThat(context).hasNotFailed());
      listed
          .withUserConfiguration(ReadingAQueue.class)
          .run(context ->
              assertThat(context).getFailure().hasStackTraceContaining("CRITICAL message-ttl"));
    }
  }

  private static void awaitFindings(ConnectionLog log, String topic) {
    Patience.until("the audit has ended", () -> log.all().contains(topic + " only warn"), log::all);
    assertThat(log.all()).contains("replication-factor of topic " + topic, "list the topic there");
  }
}
