// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationContext;

/** Listeners that cause work for each other: an order is billed by the outbox, and then shipped. */
class OrderChain {
  private static final int ORDERS = 20;

  record Placed(int order) {}

  record Billed(int order) {}

  private final Set<Integer> shipped = ConcurrentHashMap.newKeySet();
  private final TransactionalOutbox outbox;
  private final String orders;
  private final String bills;
  private volatile boolean broken = true;

  OrderChain(
      TransactionalOutbox outbox,
      @Value("${chain.orders}") String orders,
      @Value("${chain.bills}") String bills) {
    this.outbox = outbox;
    this.orders = orders;
    this.bills = bills;
  }

  @BowlineListener(topic = "${chain.orders}", group = "${chain.orders}-g", inbox = true)
  void bill(Placed placed, Received message) {
    outbox.append(bills, message.key().orElseThrow(), new Billed(placed.order));
  }

  @BowlineListener(id = "shipping", topic = "${chain.bills}", group = "${chain.bills}-g")
  void ship(Billed billed) {
    if (broken && billed.order == ORDERS - 1) {
      throw new IllegalStateException("the warehouse is closed");
    }
    shipped.add(billed.order);
  }

  /** Runs it on the broker of this service. */
  static void isAwaitedToItsEnd(Shop shop) {
    String run = UUID.randomUUID().toString().substring(0, 8);
    List<String> topics = List.of("orders", "bills");
    for (int n = 0; n < topics.size(); n++) {
      String topic = topics.get(n) + "-" + run;
      shop.property("chain." + topics.get(n), topic)
          .property("bowline.topics[" + n + "].name", topic)
          .property("bowline.topics[" + n + "].lanes", "2")
          .property("bowline.topics[" + n + "].groups", topic + "-g");
    }
    shop.property("bowline.listeners.shipping.retry.attempts", "10000")
        .property("bowline.listeners.shipping.retry.max-backoff", "200ms")
        .property("bowline.connect-timeout", Patience.connect().toSeconds() + "s")
        .with(OrderChain.class)
        .with(BowlineTester.class)
        .run(context -> context.getBean(OrderChain.class).check(context));
  }

  private void check(ApplicationContext context) {
    BowlineTester tester = context.getBean(BowlineTester.class);
    BowlineSender sender = context.getBean(BowlineSender.class);
    for (int order = 0; order < ORDERS; order++) {
      var _ = sender.send(orders, "anna", new Placed(order));
    }
    Patience.until("all but the last are shipped", () -> shipped.size() == ORDERS - 1);
    // It is never idle, and comes to say why.
    Patience.until(
        "the failure is reported",
        () ->
            assertThrows(AssertionError.class, () -> tester.awaitIdle(Duration.ZERO))
                .toString()
                .matches("(?s).*of topic " + bills + ": .*the warehouse is closed.*"));
    broken = false;
    var _ = sender.send(orders, "anna", new Placed(ORDERS));
    tester.awaitIdle(Patience.limit());
    assertTrue(shipped.containsAll(List.of(ORDERS - 1, ORDERS)), shipped::toString);
    assertEquals(
        IntStream.rangeClosed(0, ORDERS).mapToObj(Billed::new).toList(),
        tester.sent(bills, Billed.class).stream().distinct().toList());
  }
}
