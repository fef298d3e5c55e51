// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.BowlineEvent;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.engine.listener.Listener;
import io.bowline.testkit.Patience;
import io.bowline.twins.TwinEvents;
import io.bowline.twins.WrongEvents;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;

/** Which messages a listener gets, by the class of its value. */
final class DeclaredEventsTest {
  private static final String SKIP = "bowline.listener.unknown-types=skip";

  @BowlineEvent(topic = Billing.TOPIC, key = "id")
  sealed interface OrderEvent {}

  @BowlineEvent(type = "order.placed", formerTypes = "OrderPlaced")
  record Placed(long id) implements OrderEvent {}

  @BowlineEvent(type = "order.cancelled")
  record Cancelled(long id) implements OrderEvent {}

  private static Message event(int id) {
    return Billing.order("{\"id\":" + id + "}");
  }

  private static final Message[] MIXED = {
    event(1).type("order.placed"),
    event(2).type("order.cancelled"),
    event(3).type("OrderPlaced"),
    event(4),
    event(5).type(Placed.class.getName())
  };

  static class Lone extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(Placed event) {
      seen().add(event);
    }
  }

  static class Batches extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(List<Placed> events) {
      seen().addAll(events);
    }
  }

  static class Filtered extends Billing.Noting {
    @Bean
    static Predicate<Placed> any() {
      return event -> event.id() != 2;
    }

    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD, filter = "any")
    void bill(Placed event) {
      seen().add(event);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Lone.class, Batches.class, Filtered.class})
  void aMessageOfAnotherTypeBecomesADeadLetterThatNamesBothTypes(Class<?> listener) {
    Billing billing = new Billing(listener);
    billing.run(_ -> {
      assertEquals(List.of(new Placed(1), new Placed(3), new Placed(4)), billing.handle(MIXED));
      assertEquals(2, billing.deadLetters().size());
      String reason = billing.deadLetters().getFirst();
      assertTrue(reason.matches(".*'order.cancelled'.*order.placed.*"), reason);
    });
  }

  @ParameterizedTest
  @ValueSource(classes = {Lone.class, Batches.class, Filtered.class})
  void aMessageOfAnotherTypeIsSkippedIfTheUserSaysSo(Class<?> listener) {
    Billing billing = new Billing(listener).with(SKIP);
    billing.run(_ -> {
      assertEquals(List.of(new Placed(1), new Placed(3), new Placed(4)), billing.handle(MIXED));
      assertEquals(List.of(), billing.deadLetters());
    });
  }

  static class Sealed extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(OrderEvent event) {
      seen().add(event);
    }
  }

  static class Each extends Lone {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void refund(Cancelled event) {
      seen().add(event);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Sealed.class, Each.class})
  void sentEventsArriveAsTheirClassesAndANewTypeIsNotRetried(Class<?> listener) {
    Billing billing = new Billing(listener).with("spring.application.name=shop");
    billing.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      sender.send(new Placed(7)).join();
      sender.send(new Cancelled(7)).join();
      assertEquals(
          List.of(new Placed(7), new Cancelled(7)), billing.handle(event(7).type("order.rated")));
      assertEquals(
          List.of("1"),
          billing.broker.stored(Billing.DEAD).stream()
              .map(letter -> letter.headers().get(DeadLetterHeaders.ATTEMPTS))
              .toList());
      assertEquals(
          2,
          billing.broker.stored(Billing.TOPIC).stream().filter(m -> "7".equals(m.key())).count());
    });
  }

  @Test
  void aMissingPrimitiveIsADeadLetterWithEitherJackson() {
    Billing billing = new Billing(Lone.class);
    billing.run(_ -> {
      assertEquals(List.of(), billing.handle(Billing.order("{}")));
      String reason = billing.deadLetters().getFirst();
      assertTrue(reason.matches(".*missing or null value for a primitive long.*in id"), reason);
    });
  }

  record Order(long id) {}

  static class Undeclared extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(Order event) {
      seen().add(event.id());
    }
  }

  @Test
  void anUndeclaredClassGetsOtherTypesOnlyFromOtherClientsAndByDefault() {
    Message[] sent = {
      event(1).type("Order"),
      event(2).header("__TypeId__", "com.shop.Order"),
      event(3),
      event(4).header("__TypeId__", "com.shop.OrderDto"),
      event(5).type("Refund")
    };
    Billing usual = new Billing(Undeclared.class);
    usual.run(_ -> {
      assertEquals(List.of(1L, 2L, 3L, 4L), usual.handle(sent));
      assertEquals(1, usual.deadLetters().size());
    });
    for (String choice : List.of("skip", "dead-letter")) {
      Billing strict =
          new Billing(Undeclared.class).with("bowline.listener.unknown-types=" + choice);
      strict.run(_ -> {
        assertEquals(List.of(1L, 2L, 3L), strict.handle(sent));
        assertEquals(choice.equals("skip") ? 0 : 2, strict.deadLetters().size());
      });
    }
  }

  static class Echo extends Billing.Noting {
    private final ApplicationEventPublisher events;

    Echo(ApplicationEventPublisher events) {
      this.events = events;
    }

    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(Placed event) {
      events.publishEvent(event.id() == 1 ? event : new Placed(event.id()));
    }
  }

  @Test
  void publishingAReceivedEventOrOneWithoutAnOutboxFails() {
    Billing billing = new Billing(Echo.class).with("bowline.listener.retry.attempts=1");
    billing.run(_ -> {
      billing.handle(event(1), event(2));
      List<String> reasons = billing.deadLetters();
      assertTrue(reasons.get(0).contains("again without end"), reasons::toString);
      assertTrue(reasons.get(1).contains("Set bowline.outbox.name"), reasons::toString);
    });
  }

  static class Contradicting {
    @BowlineListener(topic = "refunds", group = Billing.GROUP)
    void bill(Placed event) {}
  }

  static class OwnTypes {
    @BowlineListener(group = Billing.GROUP, types = "order.cancelled")
    void bill(Placed event) {}
  }

  @Test
  void aMistakeFailsTheStartAndNamesTheClass() {
    new Billing(Contradicting.class)
        .isRefused("Placed) cannot handle messages, since it reads [refunds]");
    new Billing(OwnTypes.class).isRefused("move further names to its formerTypes");
    new Billing(TwinEvents.class)
        .isRefused("Younger is wrong, since io.bowline.twins.TwinEvents$Older");
  }

  static class Mailing {
    @BowlineListener(id = "mailing", group = Billing.GROUP, deadLetters = Billing.DEAD)
    void mail(Placed event) {}
  }

  static class SecondLone {
    @Bean
    static Lone second() {
      return new Lone();
    }
  }

  static class AlsoUndeclared extends Undeclared {}

  @Test
  void twoMethodsOfAGroupMayNotCompeteForOneEvent() {
    new Billing(Lone.class, Mailing.class).isRefused("only some of them: give each its own group");
    new Billing(Lone.class, Mailing.class)
        .with("bowline.listeners.mailing.auto-startup=false")
        .run(_ -> {});
    new Billing(Lone.class, SecondLone.class).run(_ -> {});
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing(Undeclared.class, AlsoUndeclared.class).run(_ -> {});
      assertTrue(log.warnings(Listener.class).contains("AlsoUndeclared.bill may miss messages"));
    }
  }

  static class OneContent {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(WrongEvents.Envelope<Placed> event) {}
  }

  static class AnyContent extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(WrongEvents.Envelope<Map<String, Object>> event) {
      seen().add(event.content());
    }
  }

  @Test
  void aGenericEventIsReadOnlyWithAnyContent() {
    new Billing(OneContent.class).isRefused("Envelope is wrong, since its type parameters");
    Billing billing = new Billing(AnyContent.class);
    billing.run(
        _ -> assertEquals(List.of(Map.of()), billing.handle(Billing.order("{\"content\":{}}"))));
  }

  static class WithoutDeadLetters {
    @BowlineListener(group = Billing.GROUP)
    void bill(Placed event) {}
  }

  static class OtherTypes {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, types = "*")
    void ignore(Received message) {}
  }

  static class Customized {
    @Bean
    static ConsumerCustomizer deadLetters() {
      return (consumer, _) -> consumer.deadLetters(Billing.DEAD);
    }
  }

  @Test
  void aListenerThatAnotherEventOfItsInterfaceWouldBlockIsRefused() {
    new Billing(WithoutDeadLetters.class).isRefused("also has the types [order.cancelled]");
    for (String remedy :
        List.of(
            SKIP,
            "bowline.listener.dead-letters=" + Billing.DEAD,
            "bowline.listener.tags=placed")) {
      new Billing(WithoutDeadLetters.class).with(remedy).run(_ -> {});
    }
    new Billing(WithoutDeadLetters.class, OtherTypes.class).run(_ -> {});
    new Billing(WithoutDeadLetters.class, Customized.class).run(_ -> {});
  }

  @Test
  void skippingADeclaredEventIsNoWarning() {
    Billing billing = new Billing(Lone.class).with(SKIP);
    try (ConnectionLog log = new ConnectionLog()) {
      billing.run(_ -> billing.handle(event(1).type("order.cancelled")));
      assertFalse(log.warnings(Listener.class).contains("order.cancelled"));
    }
  }

  @BowlineEvent(topic = "adverts", type = "order.placed")
  record AdvertPlaced(long id) {}

  static class Letters extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = "failed")
    void bill(Placed event) {
      throw new Unprocessable("no account");
    }

    @BowlineListener(group = "adverts", deadLetters = "failed")
    void show(AdvertPlaced event) {
      throw new Unprocessable("no space");
    }

    @BowlineListener(topic = "failed", group = "support", deadLetters = Billing.DEAD)
    void inspect(Placed event) {
      seen().add(event);
    }
  }

  @Test
  void aTypeNameBelongsToItsTopicAlsoAmongDeadLetters() {
    Billing billing = new Billing(Letters.class).with("bowline.source=shop");
    billing.run(context -> {
      context.getBean(BowlineSender.class).send(new Placed(1)).join();
      context.getBean(BowlineSender.class).send(new AdvertPlaced(2)).join();
      Patience.until(
          "both are handled", () -> billing.seen().size() + billing.deadLetters().size() == 2);
      assertEquals(List.of(new Placed(1)), billing.seen());
      assertTrue(billing.deadLetters().getFirst().contains("on topic adverts"));
    });
  }
}
