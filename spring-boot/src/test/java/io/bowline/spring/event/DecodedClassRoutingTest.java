// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Postponed;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import java.nio.BufferUnderflowException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.serializer.ParseStringDeserializer;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.util.ClassUtils;

/** With a Kafka deserializer, a message without a type goes to the method for its class. */
public final class DecodedClassRoutingTest {
  private static final Message[] UNTYPED = {
    Billing.order("placed"),
    Billing.order("cancelled"),
    Billing.order("rated"),
    Billing.order("garbage")
  };

  record Placed() {}

  record Cancelled() {}

  record Rated() {}

  /** Chooses the class by the body, as a deserializer with a schema registry does. */
  public static final class ByBody extends ParseStringDeserializer<Object> {
    public ByBody() {
      super(ByBody::parse);
    }

    private static Object parse(String body) {
      return switch (body) {
        case "placed" -> new Placed();
        case "cancelled" -> new Cancelled();
        case "rated" -> new Rated();
        default -> throw new BufferUnderflowException();
      };
    }
  }

  static class Each extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Placed event) {
      seen().add(event);
    }

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Cancelled event) {
      seen().add(event);
    }
  }

  static class WithOthers extends Each {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "*")
    void other(Received message) {
      seen().add(message.text());
    }
  }

  private static Billing service(Class<?> listener) {
    return new Billing(listener).with("bowline.values.deserializer=" + ByBody.class.getName());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachMethodGetsItsClassAndAnotherClassIsADeadLetter(boolean ported) {
    Billing billing =
        ported
            ? service(Each.class).with("bowline.ported=true", "bowline.ported-from=kafka")
            : service(Each.class);
    billing.run(_ -> {
      assertEquals(List.of(new Placed(), new Cancelled()), billing.handle(UNTYPED));
      assertThat(billing.deadLetters()).hasSize(2).first().asString().contains("$Rated", "$Placed");
    });
  }

  @Test
  void anotherClassMayBeSkippedButNotAnUnreadableBody() {
    Billing billing = service(Each.class).with("bowline.listener.unknown-types=skip");
    try (ConnectionLog log = new ConnectionLog()) {
      billing.run(_ -> {
        assertEquals(List.of(new Placed(), new Cancelled()), billing.handle(UNTYPED));
        assertThat(billing.deadLetters()).singleElement().asString().contains("cannot be decoded");
        assertThat(log.warnings()).anyMatch(line -> line.matches("(?s).* skips .*Rated.*"));
      });
    }
  }

  @Test
  void theMethodForOtherTypesGetsEveryMessageWithoutAType() {
    Billing billing = service(WithOthers.class);
    billing.run(_ ->
        assertEquals(List.of("placed", "cancelled", "rated", "garbage"), billing.handle(UNTYPED)));
  }

  static class WithoutDeadLetters extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Placed event) {
      seen().add(event);
    }

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Cancelled event) {
      seen().add(event);
    }
  }

  @Test
  void anUnreadableBodyIsSkippedWhereItWouldBlockItsKey() {
    Billing billing = service(WithoutDeadLetters.class).with("bowline.listener.unknown-types=skip");
    billing.run(_ -> {
      assertEquals(
          List.of(new Placed()), billing.handle(Billing.order("garbage"), Billing.order("placed")));
      assertEquals(List.of(), billing.deadLetters());
    });
  }

  /** Fails once, in a way that says nothing about the body. */
  public static final class FailingOnce extends ParseStringDeserializer<Object> {
    public FailingOnce() {
      this(new AtomicBoolean());
    }

    private FailingOnce(AtomicBoolean failed) {
      super(body -> {
        if (!failed.getAndSet(true)) {
          throw new IllegalStateException("not ready");
        }
        return ByBody.parse(body);
      });
    }
  }

  @Test
  void aBodyThatARetryMayReadIsNotSkipped() {
    Billing billing =
        new Billing(WithoutDeadLetters.class)
            .with(
                "bowline.values.deserializer=" + FailingOnce.class.getName(),
                "bowline.listener.unknown-types=skip");
    billing.run(_ -> assertEquals(List.of(new Placed()), billing.handle(Billing.order("placed"))));
  }

  /** Reads the class from a header, as Apicurio does. An empty body is a value with defaults. */
  public static final class ByHeader implements Deserializer<Object> {
    private final AtomicBoolean wasAway = new AtomicBoolean();

    @Override
    public Object deserialize(String topic, byte[] body) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Object deserialize(String topic, Headers headers, byte[] body) {
      String schema = new String(headers.lastHeader("schema").value(), UTF_8);
      if (schema.equals("late") && !wasAway.getAndSet(true)) {
        throw new Postponed("the registry is away");
      }
      if (schema.equals("broken")) {
        throw new IllegalStateException("no schema");
      }
      return ByBody.parse(schema.equals("late") ? "placed" : schema);
    }
  }

  private static Billing serviceWithHeaders() {
    return new Billing(Each.class).with("bowline.values.deserializer=" + ByHeader.class.getName());
  }

  private static Message empty(String schema) {
    return Billing.order("").header("schema", schema);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bowline.ported=false",
        "bowline.ported=true",
        "bowline.listener.unknown-types=skip"
      })
  void anEmptyBodyReachesTheMethodOfItsClassAlsoAfterAnOutage(String property) {
    Billing billing = serviceWithHeaders().with(property, "bowline.ported-from=kafka");
    billing.run(_ ->
        assertEquals(
            List.of(new Cancelled(), new Placed()),
            billing.handle(empty("cancelled"), empty("late"))));
  }

  @ParameterizedTest
  @CsvSource({"skip, 0", "dead-letter, 3"})
  void aTombstoneOrAnUnreadableEmptyBodyIsOfUnknownType(String unknownTypes, int deadLetters) {
    Billing billing = serviceWithHeaders().with("bowline.listener.unknown-types=" + unknownTypes);
    billing.run(_ -> {
      assertEquals(
          List.of(),
          billing.handle(empty("garbage"), empty("broken"), empty("placed").withoutBody()));
      assertThat(billing.deadLetters())
          .hasSize(deadLetters)
          .allMatch(reason -> reason.contains("there are handlers only for"));
    });
  }

  /** Has a fixed class, as {@code Placed.parseFrom} does, and so reads an empty body too. */
  public static final class OfOneClass implements Deserializer<Object> {
    @Override
    public Object deserialize(String topic, byte[] body) {
      return new Placed();
    }
  }

  /** RabbitMQ and RocketMQ deliver a delete marker as an empty body. */
  @Test
  void anEmptyBodyIsNoEventUnlessAHeaderNamesItsClass() {
    Billing billing =
        new Billing(Each.class).with("bowline.values.deserializer=" + OfOneClass.class.getName());
    billing.run(_ -> {
      assertEquals(List.of(new Placed()), billing.handle(Billing.order(""), Billing.order("7")));
      assertThat(billing.deadLetters()).hasSize(1);
    });
  }

  static class WithDeletes extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Payload(required = false) @Nullable Placed event) {
      seen().add(event == null ? "deleted" : event);
    }

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Cancelled event) {
      seen().add(event);
    }
  }

  @Test
  void anEmptyEventIsNotPassedAsADeleteMarker() {
    Billing billing =
        new Billing(WithDeletes.class)
            .with("bowline.values.deserializer=" + ByHeader.class.getName());
    billing.run(_ -> {
      assertEquals(List.of(new Cancelled()), billing.handle(empty("placed"), empty("cancelled")));
      assertThat(billing.deadLetters()).hasSize(1);
    });
  }

  @Test
  void aMessageIsOfUnknownTypeIfTheDeserializerNeedsATypeHeader() {
    String ofBoot4 = "org.springframework.kafka.support.serializer.JacksonJsonDeserializer";
    String json = ClassUtils.isPresent(ofBoot4, null) ? ofBoot4 : ofBoot4.replace("Jackson", "");
    Billing billing =
        new Billing(Each.class)
            .with("bowline.values.deserializer=" + json, "bowline.listener.unknown-types=skip");
    billing.run(_ -> {
      assertEquals(List.of(), billing.handle(Billing.order("{}")));
      assertEquals(List.of(), billing.deadLetters());
    });
  }
}
