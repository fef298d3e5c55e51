// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Several types on one topic. */
final class ListenerTypesTest {
  record Placed(int id) {}

  record Cancelled(int id) {}

  static class ByClass extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Placed event) {
      seen().add(event);
    }

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    CompletionStage<Void> on(Cancelled event) {
      return CompletableFuture.runAsync(() -> seen().add(event));
    }
  }

  private static Message event(int id) {
    return Billing.order("{\"id\":" + id + "}");
  }

  @Test
  void eachMethodGetsItsTypeAndAKeyKeepsItsOrderAcrossThem() {
    Billing billing = new Billing(ByClass.class);
    List<Object> expected = new ArrayList<>();
    List<Message> sent = new ArrayList<>();
    for (int id = 0; id < 100; id += 2) {
      sent.add(event(id).type("Placed"));
      sent.add(event(id + 1).header("__TypeId__", Cancelled.class.getName()));
      expected.addAll(List.of(new Placed(id), new Cancelled(id + 1)));
    }
    billing.run(_ -> assertEquals(expected, billing.handle(sent.toArray(Message[]::new))));
  }

  @Test
  void anUnknownOrMissingTypeIsDeadLettered() {
    Billing billing = new Billing(ByClass.class);
    billing.run(_ -> {
      assertEquals(
          List.of(new Placed(3)),
          billing.handle(event(1), event(2).type("java.util.HashMap"), event(3).type("Placed")));
      assertEquals(2, billing.deadLetters().size());
    });
  }

  @Test
  void anUnknownTypeIsSkippedIfTheUserSaysSo() {
    Billing billing =
        new Billing(ByClass.class).with("bowline.listeners.billing.unknown-types=skip");
    billing.run(_ -> {
      assertEquals(List.of(), billing.handle(event(1).type("Shipped")));
      assertEquals(List.of(), billing.deadLetters());
    });
  }

  static class ByName extends Billing.Noting {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "${placed:com.shop.placed}")
    void on(Placed event) {
      seen().add(event);
    }

    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "*")
    void other(Received message) {
      seen().add(message.type());
    }
  }

  @Test
  void aMethodMayNameItsTypesOrTakeAllOthers() {
    Billing billing = new Billing(ByName.class);
    billing.run(_ ->
        assertEquals(
            List.of(new Placed(1), Optional.of("Placed"), Optional.empty()),
            billing.handle(
                event(1).header("ce_type", "com.shop.placed"), event(2).type("Placed"), event(3))));
  }

  static class Text {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String body) {}
  }

  static class AlsoPlaced {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "Placed")
    void on(String body) {}
  }

  static class OtherSettings {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "Shipped",
        concurrency = 2)
    void on(String body) {}
  }

  static class Lists {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        types = "Shipped")
    void on(List<String> bodies) {}
  }

  @Test
  void methodsThatCannotBeDistinguishedOrShareAConsumerEndTheStart() {
    new Billing(ByClass.class, Text.class).isRefused("its parameters name no type of message");
    new Billing(ByClass.class, AlsoPlaced.class).isRefused("also takes the type Placed");
    new Billing(ByClass.class, OtherSettings.class).isRefused("must be the same on both");
    new Billing(ByClass.class, Lists.class).isRefused("a list could have several types");
  }

  static class MoreText extends Text {}

  @Test
  void methodsThatTakeTheSameMessagesAreMembersOfTheirGroup() {
    new Billing(Text.class, MoreText.class)
        .run(context ->
            assertEquals(2, context.getBean(ListenerRegistry.class).consumers("billing").size()));
  }

  sealed interface Payment {}

  record Paid(int id) implements Payment {}

  record Refunded(int id) implements Payment {}

  static class Sealed extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Payment event) {
      seen().add(event);
    }
  }

  @Test
  void theTypeChoosesTheSubclassOfASealedParameter() {
    Billing billing = new Billing(Sealed.class);
    billing.run(_ ->
        assertEquals(
            List.of(new Paid(1), new Refunded(2)),
            billing.handle(event(1).type("Paid"), event(2).type("Refunded"))));
  }
}
