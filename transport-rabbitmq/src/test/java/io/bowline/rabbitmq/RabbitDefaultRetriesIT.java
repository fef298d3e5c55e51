// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages wait out an outage under the default retries, while the broker takes them back. */
final class RabbitDefaultRetriesIT {
  private static final int CALLS_BEYOND_ATTEMPTS = 6;

  private static TopicSpec topicOf(RabbitEnvironment env) {
    return TopicSpec.of(env.topic()).lanes(1).groups("g").deadLetters(env.topic() + ".dead");
  }

  private static void send(Bowline bowline, TopicSpec topic, String... texts) {
    bowline.admin().ensure(topic);
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      for (String text : texts) {
        producer.send(Message.to(topic.topic()).key("anna").text(text)).join();
      }
    }
  }

  private static long countLetters(RabbitEnvironment env) {
    try {
      return env.plain().messageCount(RabbitNames.queue(env.topic() + ".dead", "g.replay", 0));
    } catch (IOException failure) {
      throw new AssertionError(failure);
    }
  }

  @Test
  void aWaitingMessageBecomesADeadLetterBeforeAPolicysDeliveryLimitDropsIt() {
    try (RabbitEnvironment env = new RabbitEnvironment();
        Bowline bowline = Patience.connect(env.server().address())) {
      TopicSpec topic = topicOf(env);
      String queue = RabbitNames.queue(env.topic(), "g", 0);
      env.management().policy(env.topic(), "^" + queue + "$", "{\"delivery-limit\":1}");
      send(bowline, topic, "placed");
      Patience.until(
          "the management API shows the policy",
          () -> !bowline.audit(env.topic()).topics().getFirst().finding("delivery-limit").isFine());
      AtomicInteger calls = new AtomicInteger();
      try (ReliableConsumer first = startFailing(bowline, topic, calls)) {
        Patience.until("it waits", () -> calls.get() >= CALLS_BEYOND_ATTEMPTS, first::health);
        assertEquals(0, countLetters(env));
      }

      try (ReliableConsumer second = startFailing(bowline, topic, calls)) {
        Patience.until("it is a dead letter", () -> countLetters(env) == 1, second::health);
      }
    }
  }

  private static ReliableConsumer startFailing(
      Bowline bowline, TopicSpec topic, AtomicInteger calls) {
    return bowline
        .consumer(topic, "g")
        .start(_ -> {
          calls.incrementAndGet();
          throw new ConnectException("on purpose");
        });
  }

  @Test
  @Tag("long")
  void aKeyContinuesInOrderAfterAWaitBeyondTheConsumerTimeout() throws IOException {
    try (LocalRabbit server = LocalRabbit.startNewest();
        RabbitEnvironment env = new RabbitEnvironment(server);
        Bowline bowline = Patience.connect(server.address())) {
      server.control("eval", "application:set_env(rabbit, channel_tick_interval, 500).");
      Map<String, Object> hasty =
          Map.of(
              "x-queue-type",
              "quorum",
              "x-single-active-consumer",
              true,
              "x-consumer-timeout",
              5_000);
      env.plain().queueDeclare(RabbitNames.queue(env.topic(), "g", 0), true, false, false, hasty);
      send(bowline, topicOf(env), "placed", "cancelled");
      AtomicBoolean down = new AtomicBoolean(true);
      Set<String> deliveries = ConcurrentHashMap.newKeySet();
      List<String> handled = new CopyOnWriteArrayList<>();
      try (ReliableConsumer consumer =
          bowline
              .consumer(topicOf(env), "g")
              .start(order -> {
                if (down.get()) {
                  deliveries.add(order.origin().position());
                  throw new ConnectException("on purpose");
                }
                handled.add(order.text());
              })) {
        Patience.until("it was taken back twice", () -> deliveries.size() >= 3, consumer::health);
        down.set(false);
        Patience.until("both are handled", () -> handled.size() >= 2, consumer::health);
      }

      assertEquals(List.of("placed", "cancelled"), handled);
      assertEquals(0, countLetters(env));
    }
  }
}
