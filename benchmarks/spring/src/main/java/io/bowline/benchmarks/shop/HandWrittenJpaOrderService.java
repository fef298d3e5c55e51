// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import jakarta.persistence.EntityManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/**
 * Places and bills orders without Bowline, and stores both as entities. The outbox and the seen ids
 * use JDBC in the same transactions, as the starter's tables do.
 */
class HandWrittenJpaOrderService implements ShopOrderService {
  private final EntityManager entities;
  private final JdbcTemplate jdbc;
  private final JsonMapper json;
  private final HandWrittenOutbox outbox;
  private final CountingInvoiceWriter invoices;

  HandWrittenJpaOrderService(
      EntityManager entities,
      JdbcTemplate jdbc,
      JsonMapper json,
      HandWrittenOutbox outbox,
      CountingInvoiceWriter invoices) {
    this.entities = entities;
    this.jdbc = jdbc;
    this.json = json;
    this.outbox = outbox;
    this.invoices = invoices;
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    entities.persist(OrderEntity.of(order));
    outbox.append(order);
  }

  @Transactional
  @KafkaListener(
      topics = "${shop.topic}",
      groupId = "${shop.topic}",
      concurrency = "${shop.handlers}")
  public void bill(byte[] body) {
    PlacedOrder order = json.readValue(body, PlacedOrder.class);
    if (jdbc.update(HandWrittenBillingListener.INSERT_SEEN_ID, order.id()) == 1) {
      entities.persist(InvoiceEntity.of(order));
      invoices.recordCreation();
    }
  }
}
