// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BootSettings;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.engine.access.BootPropertyReader;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.messaging.handler.annotation.Header;

/** A service with {@code bowline.ported=true}, in memory. */
final class PortedServiceTest {
  private static final String SNAKES = "spring.jackson.property-naming-strategy=SNAKE_CASE";

  record Payment(String orderId) {}

  static class Payments extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Payment payment) {
      seen().add(payment);
    }
  }

  static class Texts extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String text) {
      seen().add(text);
      if (text.equals("rejected")) {
        throw new AmqpRejectAndDontRequeueException(text);
      }
      if (text.equals("bad")) {
        throw new IllegalStateException(text);
      }
    }
  }

  static class Numbers extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(long number) {
      seen().add(number);
    }
  }

  static class Parallel extends Billing.Noting {
    private final CountDownLatch both = new CountDownLatch(2);

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(String text) {
      both.countDown();
      Patience.until("two calls run", () -> both.getCount() == 0);
      seen().add(text);
    }
  }

  static class OwnFactory {
    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> containers() {
      return new ConcurrentKafkaListenerContainerFactory<>();
    }

    @Bean
    DefaultKafkaConsumerFactory<String, String> consumers() {
      return new DefaultKafkaConsumerFactory<>(Map.of());
    }

    @Bean
    DefaultErrorHandler errors() {
      return new DefaultErrorHandler();
    }
  }

  private static Billing from(String project, Class<?>... beans) {
    return new Billing(beans)
        .with(
            "bowline.ported=true",
            "bowline.ported-from=" + project,
            "bowline.source=shop",
            "bowline.topics[0].lanes=1");
  }

  private static List<Object> sent(Billing service, ApplicationContext context, Object... values) {
    for (Object value : values) {
      context.getBean(BowlineSender.class).send(Message.to(Billing.TOPIC), value).join();
    }
    return service.handle();
  }

  @Test
  void aLaneKeepsItsOrderThroughRetries() {
    Billing service =
        from("kafka", Texts.class)
            .with("bowline.listener.retry.attempts=3", "spring.kafka.listener.concurrency=4");
    service.run(context ->
        assertEquals(List.of("bad", "bad", "bad", "next"), sent(service, context, "bad", "next")));
  }

  @Test
  void parallelCallsAreASecondStepOrWereThereBefore() {
    for (Billing service :
        List.of(
            from("kafka", Parallel.class).with("bowline.listener.order-per-lane=false"),
            from("rabbitmq", Parallel.class)
                .with("spring.rabbitmq.listener.simple.concurrency=2"))) {
      service.run(context -> assertThat(sent(service, context, "a", "b")).hasSize(2));
    }
  }

  @Test
  void amqpRetriesAndRejectionsApply() {
    Billing service =
        from("rabbitmq", Texts.class)
            .with(
                "spring.rabbitmq.listener.simple.retry.enabled=true",
                "spring.rabbitmq.listener.simple.retry.max-retries=1",
                "spring.rabbitmq.listener.simple.retry.initial-interval=1");
    service.run(context ->
        assertEquals(
            List.of("bad", "bad", "rejected", "rejected"),
            sent(service, context, "bad", "rejected")));
    Billing plain = from("rabbitmq", Texts.class);
    plain.run(context -> assertEquals(List.of("rejected"), sent(plain, context, "rejected")));
  }

  @Test
  void aListenerThatWasOffStaysOff() {
    from("kafka", Texts.class)
        .with("spring.kafka.listener.auto-startup=false")
        .run(context ->
            assertEquals(
                List.of(), context.getBean(ListenerRegistry.class).consumers(Billing.GROUP)));
  }

  @Test
  void stringsPassThroughTheSerializers() {
    Billing service = from("kafka", Texts.class).with(SpringJson.serializers());
    service.run(context -> assertEquals(List.of("a"), sent(service, context, "a")));
    assertEquals(
        "\"a\"", new String(service.broker.stored(Billing.TOPIC).getFirst().body(), UTF_8));
  }

  @Test
  void convertersReadWithTheirOwnMapperAndShowNoBodyInErrors() {
    for (Billing service :
        List.of(
            from("kafka", Payments.class, SpringJson.recordConverter()),
            from("rabbitmq", Payments.class, SpringJson.amqpConverter()))) {
      service
          .with(SNAKES)
          .run(_ ->
              assertEquals(
                  List.of(new Payment("1")),
                  service.handle(Billing.order("hunter2"), Billing.order("{\"orderId\":\"1\"}"))));
      assertThat(service.deadLetters())
          .singleElement()
          .asString()
          .contains("read no")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void withoutASerializerAnObjectIsJsonOfTheApplication() {
    for (String project : List.of("kafka", "rabbitmq")) {
      Billing service = from(project, Payments.class).with(SNAKES);
      service.run(context ->
          assertEquals(List.of(new Payment("1")), sent(service, context, new Payment("1"))));
      assertThat(service.broker.stored(Billing.TOPIC).getFirst().body())
          .asString(UTF_8)
          .contains("order_id");
    }
  }

  @Test
  void aTextBecomesANumber() {
    Billing service = from("kafka", Numbers.class);
    service.run(context -> assertEquals(List.of(7L), sent(service, context, "x", "007")));
    assertThat(service.deadLetters()).hasSize(1);
  }

  @Test
  void settingsInBeansAreNotPassedOver() {
    String ignored = "bowline.ignored-beans=consumers,errors";
    from("kafka", Texts.class, OwnFactory.class)
        .with(SpringJson.serializers())
        .with(ignored)
        .isRefused("- containers: use");
    from("kafka", Texts.class, OwnFactory.class)
        .with(ignored + ",containers")
        .isRefused("spring.kafka.consumer.value-deserializer");
    from("kafka", Texts.class, OwnFactory.class)
        .with(ignored + ",containers")
        .with(SpringJson.serializers())
        .run(_ -> {});
  }

  @Test
  void withoutAHostItIsBootsDefault() {
    assertEquals(
        "kafka://localhost:9092",
        new BootSettings("bowline.ported=true", "spring.kafka.consumer.group-id=a")
            .access()
            .address());
    new BootSettings("bowline.ported=true").isRefused("bowline.ported-from");
  }

  @Test
  void aServiceThatDoesNotSayWhetherItIsPortedGetsOneWarning() {
    try (ConnectionLog log = new ConnectionLog()) {
      BootSettings settings =
          new BootSettings(
              "spring.kafka.bootstrap-servers=localhost:1",
              "spring.kafka.listener.auto-startup=false");
      settings.access();
      settings.with("bowline.ported=false").access();
      assertThat(log.warnings(BootPropertyReader.class))
          .containsOnlyOnce("spring.kafka.listener.auto-startup");
    }
  }

  @Test
  void anErrorHandlingDeserializerDoesNotHideTheCause() {
    Billing service =
        from("kafka", Payments.class)
            .with(
                "spring.kafka.consumer.value-deserializer="
                    + ErrorHandlingDeserializer.class.getName(),
                SpringJson.serializers()[1].replace(
                    "value-deserializer", "properties.spring.deserializer.value.delegate.class"),
                "spring.kafka.consumer.properties.spring.json.value.default.type="
                    + Payment.class.getName());
    service.run(context ->
        assertEquals(
            List.of(new Payment("1")), sent(service, context, "hunter2", "{\"orderId\":\"1\"}")));
    assertThat(service.deadLetters())
        .singleElement()
        .asString()
        .contains("SerializationException")
        .doesNotContain("hunter2");
  }

  static class ContentTypes extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Header(AmqpHeaders.CONTENT_TYPE) String type) {
      seen().add(type);
    }
  }

  @Test
  void theCallersContentTypeIsKept() {
    Billing service = from("rabbitmq", ContentTypes.class);
    service.run(context -> {
      context
          .getBean(BowlineSender.class)
          .send(Message.to(Billing.TOPIC).header("content-type", "application/json"), "{}")
          .join();
      assertEquals(List.of("application/json", "text/plain"), sent(service, context, "{}"));
    });
  }

  static class Lists extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(List<String> texts) {
      seen().add(texts);
    }
  }

  @Test
  void aBatchIsARunOfItsLaneWhateverTheKeys() {
    Billing service = from("kafka", Lists.class);
    service.run(context -> {
      ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
      listeners.stop(Billing.GROUP);
      for (String key : List.of("a", "b", "a", "c")) {
        service.send(Message.to(Billing.TOPIC).key(key).text(key));
      }
      listeners.start(Billing.GROUP);
      assertEquals(List.of(List.of("a", "b", "a", "c")), service.handle());
    });
  }
}
