// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.orders;

import io.bowline.examples.tutorial.OrderPlaced;
import io.bowline.spring.TransactionalOutbox;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Stores each order together with the message that announces it. */
@RestController
class Orders {
  private final JdbcClient jdbc;
  private final TransactionalOutbox outbox;

  Orders(JdbcClient jdbc, TransactionalOutbox outbox) {
    this.jdbc = jdbc;
    this.outbox = outbox;
  }

  @PostMapping("/orders")
  @Transactional
  String place(@RequestParam String customer, @RequestParam int amount) {
    long order = jdbc.sql("select nextval('order_number')").query(Long.class).single();
    jdbc.sql("insert into purchase values (?, ?, ?)").params(order, customer, amount).update();
    String id = "shop-" + order + "-placed";
    outbox.append(outbox.message(new OrderPlaced(order, customer, amount)).id(id));
    return "Placed order " + order + "\n";
  }
}
