// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

import io.bowline.spring.TransactionalOutbox;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Saves an order, and its message in the outbox. */
class OrderService {
  private final JdbcTemplate jdbc;
  private final TransactionalOutbox outbox;
  private final String topic;

  OrderService(
      JdbcTemplate jdbc, TransactionalOutbox outbox, @Value("${shop.topic}") String topic) {
    this.jdbc = jdbc;
    this.outbox = outbox;
    this.topic = topic;
  }

  @Transactional
  public void place(Order order) {
    jdbc.update(
        "insert into orders values (?, ?, ?)", order.id(), order.customer(), order.billable());
    outbox.append(topic, order.customer(), order);
  }
}
