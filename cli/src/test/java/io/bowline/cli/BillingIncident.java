// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** Billing fails for three causes, while the mailer processes the same orders. */
public final class BillingIncident {
  /** More than a broker delivers in its first batch. */
  public static final int OUTAGES = 40;

  public static final int ORDERS = OUTAGES + 2;

  public final String topic = "orders-" + UUID.randomUUID();
  public final String dead = topic + "-dead";
  public final String billing = topic + "-billing";
  public final String mailer = topic + "-mailer";
  private final List<String> billed = new CopyOnWriteArrayList<>();
  private final List<String> mailed = new CopyOnWriteArrayList<>();
  private volatile boolean outage = true;

  /**
   * Causes the incident, lets the operator resolve it while both groups run, and checks the result:
   * the outage is replayed, the test order discarded, the typo corrected to 100, and the mailer has
   * seen nothing of that.
   */
  public void drill(String address, Runnable operator) {
    try (Bowline bowline = Patience.connect(address)) {
      ReliableProducer shop = cause(bowline);
      outage = false;
      operator.run();
      order(shop, "last", "1");
      Patience.until("the last is mailed", () -> mailed.contains("last"));
      Patience.until("the last is billed", () -> billed.contains("last 1"));
    }
    List<String> expected = new ArrayList<>();
    IntStream.range(0, OUTAGES).forEach(i -> expected.add("o" + i + " 100"));
    expected.addAll(List.of("typo 100", "last 1"));
    assertEquals(expected, billed);
    assertEquals(ORDERS + 1, mailed.size(), mailed::toString);
  }

  /** Causes the incident and leaves it unresolved, with no group running. */
  public void cause(String address) {
    try (Bowline bowline = Patience.connect(address)) {
      cause(bowline);
    }
  }

  /** Starts both groups, and returns the shop's producer. They end with the connection. */
  private ReliableProducer cause(Bowline bowline) {
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(billing, mailer).deadLetters(dead);
    bowline.admin().ensure(spec);
    ReliableProducer shop = bowline.producer("shop").open();
    bowline.consumer(spec, billing).start(this::bill);
    bowline.consumer(spec, mailer).start(order -> mailed.add(order.id()));
    IntStream.range(0, OUTAGES).forEach(i -> order(shop, "o" + i, "100"));
    order(shop, "test-order", "test");
    order(shop, "typo", "1OO");
    Patience.until(
        "all have failed",
        () -> bowline.admin().backlog(dead, billing + ".replay").messages() == ORDERS);
    Patience.until("all are mailed", () -> mailed.size() == ORDERS);
    return shop;
  }

  /** All have one key, so that the last order proves that the earlier ones were passed. */
  private void order(ReliableProducer shop, String id, String body) {
    shop.send(Message.to(topic).id(id).key("user-7").text(body)).join();
  }

  private void bill(Received order) {
    if (order.text().equals("test")) {
      throw new Unprocessable("a test order");
    }
    if (!order.text().matches("[0-9]+")) {
      throw new Unprocessable("not an amount: " + order.text());
    }
    if (outage) {
      throw new Unprocessable("the ledger is closed for " + order.id());
    }
    billed.add(order.id() + " " + order.text());
  }
}
