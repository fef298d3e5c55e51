// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.billing;

import io.bowline.examples.tutorial.OrderPlaced;
import io.bowline.spring.BowlineListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Adds each order to its customer's account, exactly once. */
@Component
class Billing {
  private final JdbcClient jdbc;

  Billing(JdbcClient jdbc) {
    this.jdbc = jdbc;
  }

  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  void charge(OrderPlaced placed) {
    int accounts =
        jdbc.sql("update account set charged = charged + ? where customer = ?")
            .params(placed.amount(), placed.customer())
            .update();
    if (accounts == 0) {
      throw new IllegalStateException(placed.customer() + " has no account");
    }
  }
}
