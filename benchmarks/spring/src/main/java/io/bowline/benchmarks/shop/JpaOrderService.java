// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import jakarta.persistence.EntityManager;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.transaction.annotation.Transactional;

/** Places and bills orders with the starter, and stores both as entities. */
class JpaOrderService implements ShopOrderService {
  private final EntityManager entities;
  private final TransactionalOutbox outbox;
  private final CountingInvoiceWriter invoices;
  private final String topic;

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
    entities.persist(OrderEntity.of(placed));
    outbox.append(topic, placed.customer(), placed);
  }

  @BowlineListener(
      topic = "${shop.topic}",
      group = "${shop.topic}",
      deadLetters = "${shop.topic}.dead",
      inbox = true)
  public void bill(PlacedOrder placed) {
    entities.persist(InvoiceEntity.of(placed));
    invoices.recordCreation();
  }
}
