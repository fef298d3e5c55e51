// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.after.orders;

import java.util.function.ObjIntConsumer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Places the orders of customers. The move does not change this class. */
@Service
class Orders implements ObjIntConsumer<String> {
  private final JdbcTemplate jdbc;
  private final ApplicationEventPublisher events;
  private final boolean isOnKafka;

  Orders(JdbcTemplate jdbc, ApplicationEventPublisher events, @Value("${broker}") String broker) {
    this.jdbc = jdbc;
    this.events = events;
    this.isOnKafka = broker.equals("kafka");
  }

  @Override
  @Transactional
  public void accept(String customer, int id) {
    jdbc.update("insert into orders (id, customer) values (?, ?)", id, customer);
    if (isOnKafka) {
      events.publishEvent(new OrderPlaced.OnKafka(id, customer));
    } else {
      events.publishEvent(new OrderPlaced.OnRabbit(id, customer));
      events.publishEvent(new PointsEarned(id, customer));
    }
  }

  @ApplicationModuleListener
  void sendMail(OrderPlaced order) {
    jdbc.update("update orders set mails = mails + 1 where id = ?", order.id());
  }
}
