// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;
import tools.jackson.databind.json.JsonMapper;

/** A listener of Spring Kafka with a table of seen ids, and as many threads as the starter's. */
class HandWrittenBillingListener {
  static final String INSERT_SEEN_ID = "insert into seen (id) values (?) on conflict do nothing";

  private static final String INSERT_SEEN_ID_ON_MARIADB = "insert ignore into seen (id) values (?)";

  private final String insertSeenId;
  private final JdbcTemplate jdbc;
  private final JsonMapper json;
  private final CountingInvoiceWriter invoices;

  HandWrittenBillingListener(
      JdbcTemplate jdbc,
      JsonMapper json,
      CountingInvoiceWriter invoices,
      @Value("${shop.mariadb}") boolean onMariaDb) {
    this.insertSeenId = onMariaDb ? INSERT_SEEN_ID_ON_MARIADB : INSERT_SEEN_ID;
    this.jdbc = jdbc;
    this.json = json;
    this.invoices = invoices;
  }

  @Transactional
  @KafkaListener(
      topics = "${shop.topic}",
      groupId = "${shop.topic}",
      concurrency = "${shop.handlers}")
  public void bill(byte[] body) {
    PlacedOrder order = json.readValue(body, PlacedOrder.class);
    if (jdbc.update(insertSeenId, order.id()) == 1) {
      invoices.create(order);
    }
  }
}
