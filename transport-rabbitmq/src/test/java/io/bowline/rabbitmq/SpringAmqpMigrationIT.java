// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.message.Message;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.broker.LibraryMigrationScenario;
import io.bowline.testkit.memory.InMemoryDedupeStore;
import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.MessagePostProcessor;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/** From Spring AMQP, whose producer sends to a topic exchange or directly to the queue. */
final class SpringAmqpMigrationIT {
  private static final String ROUTING_KEY = "order.placed";

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String queue = topic + "-billing";
  private final String host = env.config().address().hosts(5672).getFirst();
  private final String address = "rabbitmq://%s?queue.%s/billing=%s".formatted(host, topic, queue);
  private final CachingConnectionFactory connections = new CachingConnectionFactory();

  SpringAmqpMigrationIT() throws IOException {
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    connections.setAddresses(host);
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.SIMPLE);
  }

  @AfterEach
  void close() {
    connections.destroy();
    env.close();
  }

  @Test
  void aPairWithAnExchangeMovesConsumerFirst() throws Exception {
    try (Bowline bowline = withExchange()) {
      new LibraryMigrationScenario(bowline, new SpringPair(bowline, true)).migrateConsumerFirst();
    }
  }

  @Test
  @Tag("long")
  void aPairWithAnExchangeMovesProducerFirst() throws Exception {
    try (Bowline bowline = withExchange()) {
      new LibraryMigrationScenario(bowline, new SpringPair(bowline, true)).migrateProducerFirst();
    }
  }

  @Test
  @Tag("long")
  void aPairWithOnlyAQueueMovesConsumerFirst() throws Exception {
    try (Bowline bowline = withOnlyAQueue()) {
      new LibraryMigrationScenario(bowline, new SpringPair(bowline, false)).migrateConsumerFirst();
    }
  }

  @Test
  void aPairWithOnlyAQueueMovesProducerFirst() throws Exception {
    try (Bowline bowline = withOnlyAQueue()) {
      new LibraryMigrationScenario(bowline, new SpringPair(bowline, false)).migrateProducerFirst();
    }
  }

  private Bowline withExchange() throws IOException {
    env.plain().exchangeDeclare(topic, "topic", true);
    env.plain().queueBind(queue, topic, "order.*");
    return Patience.connect(address);
  }

  private Bowline withOnlyAQueue() {
    return Patience.connect(address + "&queue." + topic + "=" + queue);
  }

  private final class SpringPair implements LibraryMigrationScenario.OldAndNewClients {
    private final Bowline bowline;
    private final boolean hasExchange;

    /** Set when the old consumer has stopped, since only the new one recognises duplicates. */
    private volatile boolean sendsTwice;

    SpringPair(Bowline bowline, boolean hasExchange) {
      this.bowline = bowline;
      this.hasExchange = hasExchange;
    }

    @Override
    public void sendByOldProducer(String key, String text) {
      MessagePostProcessor withId =
          message -> {
            message.getMessageProperties().setMessageId("order-" + text);
            return message;
          };
      new RabbitTemplate(connections)
          .invoke(template -> {
            for (int copies = sendsTwice ? 2 : 1; copies > 0; copies--) {
              if (hasExchange) {
                template.convertAndSend(topic, ROUTING_KEY, text, withId);
              } else {
                template.convertAndSend(queue, (Object) text, withId);
              }
            }
            template.waitForConfirmsOrDie(Patience.limit().toMillis());
            return true;
          });
    }

    @Override
    public AutoCloseable startOldConsumer(Consumer<String> handler) {
      SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
      container.setQueueNames(queue);
      container.setMessageListener(message -> handler.accept(new String(message.getBody(), UTF_8)));
      container.setShutdownTimeout(Patience.limit().toMillis());
      container.start();
      return () -> {
        container.stop();
        sendsTwice = true;
      };
    }

    /** A dedupe store knows a message by the same id as an inbox, and needs no database. */
    @Override
    public ConsumerBuilder prepareNewConsumer() {
      return bowline.consumer(topic, "billing").concurrency(1).dedupe(new InMemoryDedupeStore());
    }

    @Override
    public Message newMessage(String text) {
      Message message = Message.to(topic).text(text);
      return hasExchange ? message.tag(ROUTING_KEY) : message;
    }
  }
}
