// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.net.URI;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.core.Binding;
import org.springframework.amqp.core.DirectExchange;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.ClassUtils;
import org.springframework.util.backoff.FixedBackOff;

/**
 * One service under Spring's listener and under Bowline's gets the same traffic, half from Spring's
 * template and half from Bowline's sender. Both see the same values in the order of the sends.
 */
final class PortedComparisonIT {
  private static final int HALF = 150;
  private static final UUID TENANT = new UUID(1, 2);

  private final String topic = "ported-" + UUID.randomUUID();

  record Payment(String orderId, long amountCents) {}

  static class Service {
    final List<Object> before = new CopyOnWriteArrayList<>();
    final List<Object> after = new CopyOnWriteArrayList<>();

    void assertBothSaw(List<?> sent) {
      Patience.until(
          "both have all",
          () -> before.size() >= sent.size() && after.size() >= sent.size(),
          () -> before.size() + " and " + after.size());
      assertEquals(sent, before);
      assertEquals(sent, after);
    }
  }

  static class OnKafka extends Service {
    @KafkaListener(topics = "${topic}", groupId = "${topic}-old")
    void old(Payment payment, @Header(name = "tenant", required = false) @Nullable UUID tenant) {
      before.add(payment + " " + tenant);
    }

    @BowlineListener(topic = "${topic}", group = "${topic}-new")
    void ported(Payment payment, @Header(name = "tenant", required = false) @Nullable UUID tenant) {
      after.add(payment + " " + tenant);
    }
  }

  /** Notes each record that takes effect, and each failure. */
  static class BatchesOnKafka extends Service {
    static final List<String> TEXTS =
        List.of("a", "twice", "b", "c", "fatal", "fatal again", "d", "always", "e", "f");

    final List<Integer> sizes = new CopyOnWriteArrayList<>();

    @KafkaListener(id = "old", topics = "${topic}", groupId = "${topic}-old", batch = "true")
    void old(List<String> texts) {
      book(texts, before);
    }

    @BowlineListener(
        id = "new",
        topic = "${topic}",
        group = "${topic}-new",
        deadLetters = "${topic}-dead")
    void ported(List<String> texts) {
      sizes.add(texts.size());
      book(texts, after);
    }

    private static void book(List<String> texts, List<Object> seen) {
      for (int i = 0; i < texts.size(); i++) {
        String text = texts.get(i);
        boolean fatal = text.startsWith("fatal");
        if (fatal
            || text.equals("always")
            || (text.equals("twice") && Collections.frequency(seen, "twice failed") < 2)) {
          seen.add(text + " failed");
          throw new BatchListenerFailedException(
              text, fatal ? new ArithmeticException() : new IllegalStateException(), i);
        }
        seen.add(text);
      }
    }
  }

  static class OnRabbit extends Service {
    @RabbitListener(queues = "${topic}-old")
    void old(Payment payment) {
      book(payment, before);
    }

    @BowlineListener(topic = "${topic}", group = "billing")
    void ported(Payment payment) {
      book(payment, after);
    }

    private static void book(Payment payment, List<Object> seen) {
      seen.add(payment);
      if (payment.amountCents % 100 == 50) {
        throw new AmqpRejectAndDontRequeueException("no such customer");
      }
    }
  }

  static class OfDeadLetters extends Service {
    @RabbitListener(queues = "${topic}-old-dead")
    void old(Payment payment, @Header("x-death") List<Map<String, ?>> deaths) {
      before.add(death(payment, deaths));
    }

    @BowlineListener(queues = "${topic}-new-dead")
    void ported(Payment payment, @Header("x-death") List<Map<String, ?>> deaths) {
      after.add(death(payment, deaths));
    }

    private static List<?> death(Payment payment, List<Map<String, ?>> deaths) {
      Map<String, ?> last = deaths.getFirst();
      return Arrays.asList(
          payment.orderId, last.get("reason"), last.get("count"), last.get("routing-keys"));
    }
  }

  static class Failing extends Service {
    @BowlineListener(topic = "${topic}", group = "billing")
    void ported(String text) {
      after.add(text);
      if (after.size() < 8) {
        throw text.equals("reject")
            ? new AmqpRejectAndDontRequeueException(text)
            : new IllegalStateException(text);
      }
    }
  }

  private ApplicationContextRunner service(Class<?>... beans) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
        .withConfiguration(Shop.boot("jackson.Jackson"))
        .withUserConfiguration(beans)
        .withPropertyValues(
            "bowline.ported=true",
            "bowline.source=shop",
            "topic=" + topic,
            "bowline.connect-timeout=" + Patience.connect(),
            "spring.jackson.property-naming-strategy=SNAKE_CASE");
  }

  private static List<Payment> payments() {
    return IntStream.range(0, 2 * HALF).mapToObj(i -> new Payment("o-" + i, i)).toList();
  }

  /** Runs of three, so that a message waits for its key while others could pass it. */
  private static String key(Payment payment) {
    return "k" + payment.amountCents / 3 % 10;
  }

  private void sendSecondHalf(ApplicationContext context) {
    BowlineSender sender = context.getBean(BowlineSender.class);
    payments().stream()
        .skip(HALF)
        .map(one -> sender.send(Message.to(topic).key(key(one)).tag("placed"), one))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private ApplicationContextRunner onKafka(Class<?> service) {
    return service(service)
        .withConfiguration(Shop.boot("kafka.Kafka"))
        .withPropertyValues(
            "spring.kafka.bootstrap-servers="
                + Servers.kafka().address().replaceAll("kafka://|\\?.*", ""),
            "spring.kafka.consumer.auto-offset-reset=earliest",
            "bowline.topics[0].name=" + topic,
            "bowline.topics[0].lanes=1");
  }

  @Test
  void kafkaBatchListenersFailTheSame() {
    DefaultErrorHandler threeAttempts = new DefaultErrorHandler(new FixedBackOff(1, 2));
    threeAttempts.addNotRetryableExceptions(ArithmeticException.class);
    onKafka(BatchesOnKafka.class)
        .withBean("errors", DefaultErrorHandler.class, () -> threeAttempts)
        .withPropertyValues(
            "bowline.ignored-beans=errors",
            "spring.kafka.listener.auto-startup=false",
            "bowline.topics[0].dead-letters=" + topic + "-dead",
            "bowline.listener.fatal=java.lang.ArithmeticException",
            "bowline.listener.retry.attempts=3",
            "bowline.listener.retry.backoff=1ms")
        .run(context -> {
          BowlineSender sender = context.getBean(BowlineSender.class);
          BatchesOnKafka.TEXTS.forEach(text -> sender.send(topic, text, text).join());
          context
              .getBean(KafkaListenerEndpointRegistry.class)
              .getListenerContainers()
              .forEach(one -> one.start());
          context.getBean(ListenerRegistry.class).start("new");
          BatchesOnKafka service = context.getBean(BatchesOnKafka.class);
          service.assertBothSaw(
              List.of(
                  "a",
                  "twice failed",
                  "twice failed",
                  "twice",
                  "b",
                  "c",
                  "fatal failed",
                  "fatal again failed",
                  "d",
                  "always failed",
                  "always failed",
                  "always failed",
                  "e",
                  "f"));
          assertEquals(BatchesOnKafka.TEXTS.size(), service.sizes.getFirst());
        });
  }

  @Test
  void kafkaListenersSeeTheSame() {
    onKafka(OnKafka.class)
        .withPropertyValues(SpringJson.serializers())
        .run(context -> {
          KafkaTemplate<?, ?> old = context.getBean(KafkaTemplate.class);
          payments().stream()
              .limit(HALF)
              .map(one ->
                  old.send(
                      MessageBuilder.withPayload(one)
                          .setHeader(KafkaHeaders.TOPIC, topic)
                          .setHeader(KafkaHeaders.KEY, key(one))
                          .setHeader("tenant", TENANT)
                          .build()))
              .toList()
              .forEach(CompletableFuture::join);
          sendSecondHalf(context);
          context
              .getBean(Service.class)
              .assertBothSaw(
                  payments().stream()
                      .map(one -> one + " " + (one.amountCents < HALF ? TENANT : null))
                      .toList());
        });
  }

  /** Declares an exchange with a queue for each of the two listeners. */
  private ApplicationContextRunner onRabbit(boolean deadLetters, Class<?>... beans) {
    String address =
        Servers.rabbitmq().address().replace("rabbitmq:", "amqp:").replaceAll("/?(\\?.*)?$", "");
    CachingConnectionFactory connections = new CachingConnectionFactory(URI.create(address));
    try {
      RabbitAdmin admin = new RabbitAdmin(connections);
      admin.declareExchange(new DirectExchange(topic));
      for (String name : List.of(topic + "-old", topic + "-new")) {
        QueueBuilder queue = QueueBuilder.durable(name);
        admin.declareQueue(
            (deadLetters
                    ? queue.deadLetterExchange("").deadLetterRoutingKey(name + "-dead")
                    : queue)
                .build());
        admin.declareQueue(QueueBuilder.durable(name + "-dead").build());
        admin.declareBinding(
            new Binding(name, Binding.DestinationType.QUEUE, topic, "placed", null));
      }
    } finally {
      connections.destroy();
    }
    boolean renamed =
        ClassUtils.isPresent(
            "org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration", null);
    return service(beans)
        .withConfiguration(Shop.boot(renamed ? "rabbitmq.Rabbit" : "amqp.Rabbit"))
        .withPropertyValues(
            "spring.rabbitmq.addresses=" + address,
            "bowline.properties[queue.%s/billing]=%s-new".formatted(topic, topic));
  }

  @Test
  @Tag("long")
  void rabbitListenersSeeAndRejectTheSame() {
    onRabbit(true, OnRabbit.class, OfDeadLetters.class, SpringJson.amqpConverter())
        .run(context -> {
          RabbitTemplate old = context.getBean(RabbitTemplate.class);
          Service service = context.getBean(OnRabbit.class);
          payments().stream().limit(HALF).forEach(one -> old.convertAndSend(topic, "placed", one));
          service.assertBothSaw(payments().subList(0, HALF));
          sendSecondHalf(context);
          service.assertBothSaw(payments());
          context
              .getBean(OfDeadLetters.class)
              .assertBothSaw(
                  Stream.of("o-50", "o-150", "o-250")
                      .map(id -> List.of(id, "rejected", 1L, List.of("placed")))
                      .toList());
        });
  }

  @Test
  @Tag("long")
  void aMessageThatSpringWouldRequeueIsNotRejected() {
    assertStays(true, "requeue");
  }

  @Test
  @Tag("long")
  void aMessageIsNotRejectedIfItsQueueWouldDropIt() {
    assertStays(false, "reject");
  }

  private void assertStays(boolean deadLetters, String text) {
    onRabbit(deadLetters, Failing.class)
        .withPropertyValues(
            "bowline.listener.retry.backoff=1ms", "bowline.listener.retry.max-backoff=1ms")
        .run(context -> {
          context.getBean(RabbitTemplate.class).convertAndSend(topic, "placed", text);
          Patience.until(
              "it succeeds at last", () -> context.getBean(Service.class).after.size() == 8);
        });
  }
}
