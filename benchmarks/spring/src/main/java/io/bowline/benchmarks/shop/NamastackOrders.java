// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import io.namastack.outbox.Outbox;
import io.namastack.outbox.handler.OutboxRecordMetadata;
import io.namastack.outbox.handler.OutboxTypedHandler;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Namastack's outbox with JDBC, which polls for keys and sends the records of each in order. */
class NamastackOrders implements ShopOrderService {
  /**
   * The threads and the polling are those that did best in the page "Performance Tuning" of
   * Namastack's manual. Sent records are deleted, as in the other peers' outboxes.
   */
  static final List<String> PROPERTIES =
      List.of(
          "spring.threads.virtual.enabled=true",
          "namastack.outbox.processing.executor-concurrency-limit=30",
          "namastack.outbox.processing.delete-completed-records=true",
          "namastack.outbox.polling.batch-size=800",
          "namastack.outbox.polling.fixed.interval=25ms",
          "namastack.outbox.instance.rebalance-interval=1s");

  private final JdbcTemplate jdbc;
  private final Outbox outbox;

  NamastackOrders(JdbcTemplate jdbc, Outbox outbox) {
    this.jdbc = jdbc;
    this.outbox = outbox;
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    order.insert(jdbc);
    outbox.schedule(order, order.customer());
  }

  /** The handler that sends each order. Namastack calls it by reflection, so it is public. */
  public static class Sending implements OutboxTypedHandler<PlacedOrder> {
    private final DirectOrderSender kafka;

    Sending(DirectOrderSender kafka) {
      this.kafka = kafka;
    }

    @Override
    public void handle(PlacedOrder order, OutboxRecordMetadata metadata) {
      kafka.send(order).join();
    }
  }
}
