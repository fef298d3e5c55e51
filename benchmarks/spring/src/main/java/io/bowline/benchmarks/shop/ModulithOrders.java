// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Spring Modulith's registry of publications, with a listener that sends each to Kafka. */
class ModulithOrders implements ShopOrderService {
  private final JdbcTemplate jdbc;
  private final ApplicationEventPublisher events;

  ModulithOrders(JdbcTemplate jdbc, ApplicationEventPublisher events) {
    this.jdbc = jdbc;
    this.events = events;
  }

  @Override
  @Transactional
  public void place(PlacedOrder order) {
    order.insert(jdbc);
    events.publishEvent(order);
  }

  /**
   * The listener that sends each order. It holds no database connection while it waits for the
   * broker.
   */
  static class Sending {
    private final DirectOrderSender kafka;

    Sending(DirectOrderSender kafka) {
      this.kafka = kafka;
    }

    @ApplicationModuleListener(propagation = Propagation.NOT_SUPPORTED)
    public void send(PlacedOrder order) {
      kafka.send(order).join();
    }
  }
}
