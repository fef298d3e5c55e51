// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.concurrent.atomic.LongAdder;
import org.springframework.jdbc.core.JdbcTemplate;

/** Writes and counts invoices, which are the effect of the orders' messages. */
final class CountingInvoiceWriter {
  static final String INSERT = "insert into invoices values (?, ?)";

  private final JdbcTemplate jdbc;
  private final LongAdder createdCount = new LongAdder();

  CountingInvoiceWriter(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  void create(PlacedOrder order) {
    jdbc.update(INSERT, order.id(), order.cents());
    recordCreation();
  }

  void recordCreation() {
    createdCount.increment();
  }

  long count() {
    return createdCount.sum();
  }
}
