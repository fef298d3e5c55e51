// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A {@link Shop} bills each committed order exactly once, whatever happens to its handler. */
@Tag("long")
public abstract class BillingContract {
  private static final List<String> ORDERS = List.of("first", "troubled", "third", "fourth");

  /** Those of this test alone. */
  protected final Surroundings surroundings = new Surroundings();

  /** Lets a subclass run these tests with its framework. */
  protected BillingContract() {}

  /** Starts the shop in its {@link #surroundings}. */
  protected abstract Shop start() throws Exception;

  @Test
  final void aHandlerThatFailsAfterItsFirstWriteBillsOnce() throws Exception {
    AtomicBoolean failed = new AtomicBoolean();
    surroundings.planFault(
        "troubled",
        () -> {
          failed.set(true);
          throw new IllegalStateException("planned: the tax service is busy");
        });

    try (Shop shop = start()) {
      placeAndAssertEachIsBilledOnce(shop);
    }
    assertTrue(failed.get(), "The handler did not fail");
  }

  /** The broker fails during a call, so the shop commits an order that it cannot acknowledge. */
  @Test
  final void aRedeliveredOrderIsBilledOnce() throws Exception {
    InMemoryBroker broker = surroundings.broker();
    surroundings.planFault(
        "troubled",
        () -> {
          awaitEmptyOutbox();
          broker.kill();
        });
    try (Shop shop = start()) {
      shop.place("troubled");
      Patience.until(
          "the order is billed",
          () -> sortedColumn("description from invoice_line").contains("troubled tax"));
    }
    broker.start();
    assertTrue(broker.unaccepted("orders", "billing") > 0, "Nothing is left to redeliver");

    try (Shop restarted = start()) {
      restarted.place("second");
      assertBilledOnce(List.of("troubled", "second"));
    }
  }

  @Test
  final void billingGoesOnAfterABrokenConnection() throws Exception {
    AtomicBoolean broken = new AtomicBoolean();
    surroundings.planFault(
        "troubled",
        () -> {
          surroundings.terminateHandlersSession();
          broken.set(true);
        });

    try (Shop shop = start()) {
      placeAndAssertEachIsBilledOnce(shop);
    }
    assertTrue(broken.get(), "The handler had no open transaction with the inbox's row");
  }

  @Test
  final void anOrderWhoseCommitFailsIsNotSent() throws Exception {
    try (Shop shop = start()) {
      shop.place("first");
      assertThrows(Exception.class, () -> shop.place("first"));
      shop.place("second");

      assertBilledOnce(List.of("first", "second"));
    }
  }

  private void placeAndAssertEachIsBilledOnce(Shop shop) throws Exception {
    for (String order : ORDERS) {
      shop.place(order);
    }
    assertBilledOnce(ORDERS);
  }

  private void awaitEmptyOutbox() {
    Patience.until(
        "the outbox is empty", () -> surroundings.query("select id from bowline_outbox").isEmpty());
  }

  private void assertBilledOnce(List<String> orders) {
    awaitEmptyOutbox();
    Patience.until(
        "each order is acknowledged",
        () -> surroundings.broker().unaccepted("orders", "billing") == 0);

    assertEquals(sorted(orders.stream()), sortedColumn("id from purchase"));
    assertEquals(
        sorted(orders.stream().flatMap(order -> Stream.of(order + " goods", order + " tax"))),
        sortedColumn("description from invoice_line"));
  }

  private List<String> sortedColumn(String columnAndTable) {
    return sorted(surroundings.query("select " + columnAndTable).stream());
  }

  private static List<String> sorted(Stream<String> texts) {
    return texts.sorted().toList();
  }
}
