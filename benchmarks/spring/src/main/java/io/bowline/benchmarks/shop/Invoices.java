// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.concurrent.atomic.LongAdder;
import org.springframework.jdbc.core.JdbcTemplate;

/** The effect of an order's message. */
final class Invoices {
  private final JdbcTemplate jdbc;
  private final LongAdder created = new LongAdder();

  Invoices(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  void create(PlacedOrder order) {
    jdbc.update("insert into invoices values (?, ?)", order.id(), order.cents());
    created.increment();
  }

  long count() {
    return created.sum();
  }
}
