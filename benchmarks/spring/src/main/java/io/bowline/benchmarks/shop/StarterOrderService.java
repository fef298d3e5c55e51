// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.TransactionalOutbox;
import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Places and bills orders with Bowline's Spring Boot starter and JDBC. */
class StarterOrderService implements ShopOrderService, DirectOrderSender {
  private final JdbcTemplate jdbc;
  private final TransactionalOutbox outbox;
  private final BowlineSender sender;
  private final CountingInvoiceWriter invoices;
  private final String topic;

  StarterOrderService(
      JdbcTemplate jdbc,
      TransactionalOutbox outbox,
      BowlineSender sender,
      CountingInvoiceWriter invoices,
      @Value("${shop.topic}") String topic) {
    this.jdbc = jdbc;
    this.outbox = outbox;
    this.sender = sender;
    this.invoices = invoices;
    this.topic = topic;
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    order.insert(jdbc);
    outbox.append(topic, order.customer(), order);
  }

  @BowlineListener(
      topic = "${shop.topic}",
      group = "${shop.topic}",
      deadLetters = "${shop.topic}.dead",
      inbox = true)
  public void bill(PlacedOrder order) {
    invoices.create(order);
  }

  @Override
  public CompletableFuture<?> send(PlacedOrder order) {
    return sender.send(topic, order.customer(), order);
  }
}
