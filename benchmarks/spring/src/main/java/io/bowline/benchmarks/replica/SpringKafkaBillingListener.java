// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** Bills orders with the default listener of Spring Kafka, and a table of seen ids. */
class SpringKafkaBillingListener {
  private final JdbcTemplate jdbc;
  private final JsonMapper json;
  private final InvoiceWriter invoices;

  SpringKafkaBillingListener(JdbcTemplate jdbc, JsonMapper json, InvoiceWriter invoices) {
    this.jdbc = jdbc;
    this.json = json;
    this.invoices = invoices;
  }

  @Transactional(rollbackFor = InterruptedException.class)
  @KafkaListener(topics = "${shop.topic}", groupId = "${shop.group}")
  public void bill(String body) throws InterruptedException {
    Order order = json.readValue(body, Order.class);
    if (jdbc.update("insert into seen values (?) on conflict do nothing", order.id()) == 1) {
      invoices.write(order, "");
    }
  }
}
