// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.transaction.annotation.Transactional;

/** Places and bills orders with the starter, and stores both as entities. */
class JpaOrderService implements ShopOrderService {
  private final EntityManager entities;
  private final TransactionalOutbox outbox;
  private final CountingInvoiceWriter invoices;
  private final String topic;

  @Entity(name = "orders")
  static class Order {
    @Id @Nullable UUID id;
    String customer = "";
    long cents;
  }

  @Entity(name = "invoices")
  static class Invoice {
    @Id @Nullable UUID orderId;
    long cents;
  }

  JpaOrderService(
      EntityManager entities,
      TransactionalOutbox outbox,
      CountingInvoiceWriter invoices,
      @Value("${shop.topic}") String topic) {
    this.entities = entities;
    this.outbox = outbox;
    this.invoices = invoices;
    this.topic = topic;
  }

  @Override
  @Transactional
  public void place(PlacedOrder placed) {
    Order order = new Order();
    order.id = placed.id();
    order.customer = placed.customer();
    order.cents = placed.cents();
    entities.persist(order);
    outbox.append(topic, placed.customer(), placed);
  }

  @BowlineListener(
      topic = "${shop.topic}",
      group = "${shop.topic}",
      deadLetters = "${shop.topic}.dead",
      inbox = true)
  public void bill(PlacedOrder placed) {
    Invoice invoice = new Invoice();
    invoice.orderId = placed.id();
    invoice.cents = placed.cents();
    entities.persist(invoice);
    invoices.recordCreation();
  }
}
