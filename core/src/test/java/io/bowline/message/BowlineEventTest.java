// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.LoggedLines;
import io.bowline.consumer.TypeRoutes;
import io.bowline.consumer.Unprocessable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.DayOfWeek;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Declared events in plain Java. */
final class BowlineEventTest {
  private static final Codec<Object> EMPTY =
      new Codec<>() {
        @Override
        public String contentType() {
          return "text/plain";
        }

        @Override
        public byte[] encode(Object value) {
          return new byte[0];
        }

        @Override
        public Object decode(Received message) {
          return "";
        }
      };

  @BowlineEvent(topic = "orders", key = "customer")
  sealed interface OrderEvent {}

  @BowlineEvent(type = "order.placed", formerTypes = "OrderPlaced")
  record Placed(@Nullable String customer) implements OrderEvent {}

  @BowlineEvent(type = "order.shipped", key = "parcel")
  record Shipped(long parcel) implements OrderEvent {}

  @BowlineEvent(topic = "days", key = "day", type = "bean")
  static final class Bean {
    DayOfWeek getDay() {
      return DayOfWeek.MONDAY;
    }
  }

  @BowlineEvent(topic = "pings", type = "ping")
  record Ping() {}

  private static String shown(Object event) {
    Message message = Message.of(event, EMPTY);
    return String.join(
        " ", message.topic(), message.key().orElse("-"), message.headers().get(Message.TYPE));
  }

  private static void assertRefused(String part, Executable call) {
    Exception refusal = assertThrows(IllegalArgumentException.class, call);
    assertTrue(refusal.toString().contains(part), refusal::toString);
  }

  @Test
  void aMessageGetsTopicKeyAndTypeFromTheClassAndItsSupertypes() {
    assertEquals("orders anna order.placed", shown(new Placed("anna")));
    assertEquals("orders 17 order.shipped", shown(new Shipped(17)));
    assertEquals("days MONDAY bean", shown(new Bean()));
    assertEquals("pings - ping", shown(new Ping()));
  }

  @BowlineEvent(topic = "shop", tag = "orders.any")
  interface Routed {}

  @BowlineEvent(type = "paid")
  record Paid() implements Routed {}

  @BowlineEvent(type = "new", tag = "orders.new")
  record New() implements Routed {}

  @Test
  void aMessageGetsTheNearestDeclaredTag() {
    assertEquals(Optional.of("orders.new"), Message.of(new New(), EMPTY).tag());
    assertEquals(Optional.of("orders.any"), Message.of(new Paid(), EMPTY).tag());
    assertEquals(Optional.empty(), Message.of(new Ping(), EMPTY).tag());
  }

  @Test
  void theCallersTagWinsOverTheDeclaredOneButThatOfACopiedMessageDoesNot() {
    Received.Origin origin = new Received.Origin("orders", 0, "0", "id");
    Message copy =
        Message.copyOf(Received.of(origin, null, Map.of(Message.TAG, "old"), new byte[0]), "shop");

    assertEquals(Optional.of("own"), Message.to("shop").tag("own").body(new New(), EMPTY).tag());
    assertEquals(Optional.of("own"), copy.tag("own").body(new New(), EMPTY).tag());
    assertEquals(Optional.of("orders.new"), copy.body(new New(), EMPTY).tag());
  }

  @BowlineEvent(topic = "shop", type = "a", tag = "#{#this.region()}")
  record ComputedTag() {}

  @Test
  void aTagWithAnExpressionIsRefused() {
    assertRefused("'#{#this.region()}' is no name", () -> shown(new ComputedTag()));
  }

  @Test
  void anEventWithoutADeclarationOrAKeyIsRefused() {
    assertRefused(
        "Placed is not sent, since its key 'customer' is null", () -> shown(new Placed(null)));
    assertRefused("Declare it with @BowlineEvent", () -> shown("text"));
    assertRefused("Pass each event by itself", () -> shown(List.of(new Ping())));
  }

  @BowlineEvent(topic = "orders", key = "customer.id", type = "a")
  record NoSuchKey(String customer) {}

  @BowlineEvent(topic = "orders", key = "ping", type = "a")
  record KeyWithoutText(Ping ping) {}

  @BowlineEvent(topic = "orders")
  record Nameless() {}

  @BowlineEvent(type = "a")
  record Homeless() {}

  @BowlineEvent(topic = "${topic}", type = "a")
  record Placeholder() {}

  @Test
  void aTopicWithAPlaceholderMustBeNamedByTheCaller() {
    assertRefused("Name the topic yourself: Message.to(topic)", () -> shown(new Placeholder()));
    assertEquals(
        "a", Message.to("live.orders").body(new Placeholder(), EMPTY).headers().get(Message.TYPE));
    assertEquals("handler", TypeRoutes.empty().on(Placeholder.class, "handler").of(ofType("a")));
  }

  @BowlineEvent(topic = "#{topic}", type = "a")
  record Expression() {}

  @Retention(RetentionPolicy.RUNTIME)
  @BowlineEvent(topic = "orders")
  @interface OnOrders {}

  @OnOrders
  record Composed() {}

  @BowlineEvent(topic = "orders")
  sealed interface Twins {}

  @BowlineEvent(type = "twin")
  record OneTwin() implements Twins {}

  @BowlineEvent(type = "other", formerTypes = "twin")
  record OtherTwin() implements Twins {}

  @BowlineEvent(topic = "orders")
  interface InOrders {}

  @BowlineEvent(topic = "refunds", type = "a")
  record Elsewhere() implements InOrders {}

  @Test
  void aWrongDeclarationNamesItsClassAndTheMistake() {
    Map.of(
            NoSuchKey.class,
            "NoSuchKey is wrong, since it has no component",
            KeyWithoutText.class,
            "KeyWithoutText is wrong, since its key 'ping' is a",
            Nameless.class,
            "Nameless is wrong, since it has no type name",
            Homeless.class,
            "Homeless is wrong, since it has no topic",
            Expression.class,
            "Expression is wrong, since its topic '#{topic}' has an expression",
            Composed.class,
            "Composed is wrong, since it is inside @OnOrders",
            Twins.class,
            "Twin has the type name twin too",
            Elsewhere.class,
            "Elsewhere is wrong, since it and its supertypes name several",
            InOrders.class,
            "InOrders declares no type")
        .forEach((type, part) -> assertRefused(part, () -> TypeRoutes.empty().on(type, "")));
  }

  private static Received ofType(String type) {
    return Received.of(
        new Received.Origin("orders", 0, "0", "id"), null, Map.of(Message.TYPE, type), new byte[0]);
  }

  @Test
  void routesTakeTheTypeAndTheFormerTypesOfAClassButNotItsName() {
    TypeRoutes<String> routes = TypeRoutes.<String>empty().on(OrderEvent.class, "handler");
    for (String type : List.of("order.placed", "OrderPlaced", "order.shipped")) {
      assertEquals("handler", routes.of(ofType(type)));
    }
    assertThrows(Unprocessable.class, () -> routes.of(ofType("Placed")));
  }

  @BowlineEvent(topic = "overtaken", type = "opened", key = "id")
  record OpenedWithKey(int id) {}

  @BowlineEvent(topic = "overtaken", type = "closed")
  record ClosedWithoutKey(int id) {}

  @Test
  void anEventWithoutAKeyIsLoggedOnceItsTopicHasOneWithAKey() {
    try (LoggedLines log = new LoggedLines("io.bowline.warnings.event-without-key")) {
      Message.of(new ClosedWithoutKey(1), EMPTY);
      assertEquals(List.of(), log.with("overtaken"));
      Message.of(new OpenedWithKey(1), EMPTY);
      Message.of(new ClosedWithoutKey(2), EMPTY);
      assertEquals(1, log.with("ClosedWithoutKey has no key").size());
    }
  }
}
