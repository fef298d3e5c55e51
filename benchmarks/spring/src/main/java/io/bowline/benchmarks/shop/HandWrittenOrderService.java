// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Places orders with JDBC and a hand-written outbox. */
class HandWrittenOrderService implements ShopOrderService {
  private final JdbcTemplate jdbc;
  private final HandWrittenOutbox outbox;

  HandWrittenOrderService(JdbcTemplate jdbc, HandWrittenOutbox outbox) {
    this.jdbc = jdbc;
    this.outbox = outbox;
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    order.insert(jdbc);
    outbox.append(order);
  }
}
