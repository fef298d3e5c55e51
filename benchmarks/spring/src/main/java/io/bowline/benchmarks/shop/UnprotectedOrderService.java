// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/**
 * The service with no outbox and no inbox, as the limit for the others. A crash would lose its
 * messages, or bill an order twice.
 */
class UnprotectedOrderService implements ShopOrderService {
  private final JdbcTemplate jdbc;
  private final TransactionTemplate transactions;
  private final DirectOrderSender kafka;
  private final JsonMapper json;
  private final CountingInvoiceWriter invoices;

  UnprotectedOrderService(
      JdbcTemplate jdbc,
      TransactionTemplate transactions,
      DirectOrderSender kafka,
      JsonMapper json,
      CountingInvoiceWriter invoices) {
    this.jdbc = jdbc;
    this.transactions = transactions;
    this.kafka = kafka;
    this.json = json;
    this.invoices = invoices;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // a failed send fails the turn by its lost invoice
  public void place(PlacedOrder order) {
    transactions.executeWithoutResult(_ -> order.insert(jdbc));
    kafka.send(order);
  }

  @Transactional
  @KafkaListener(
      topics = "${shop.topic}",
      groupId = "${shop.topic}",
      concurrency = "${shop.handlers}")
  public void bill(byte[] body) {
    invoices.create(json.readValue(body, PlacedOrder.class));
  }
}
