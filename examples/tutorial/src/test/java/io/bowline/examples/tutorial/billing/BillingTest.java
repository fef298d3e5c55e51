// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.billing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.examples.tutorial.OrderPlaced;
import io.bowline.message.Message;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BowlineTester;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.ActiveProfiles;

@SpringBootTest
@ActiveProfiles({"billing", "test"})
@Import(BowlineTester.class)
final class BillingTest {
  @Autowired private BowlineTester bowline;
  @Autowired private BowlineSender sender;
  @Autowired private JdbcClient jdbc;

  @Test
  void anOrderThatArrivesTwiceIsChargedOnce() {
    Message message = sender.message(new OrderPlaced(1, "anna", 30)).id("shop-1-placed");
    sender.send(message).join();
    sender.send(message).join();

    bowline.awaitIdle();

    String charged = "select charged from account where customer = 'anna'";
    assertEquals(30, jdbc.sql(charged).query(Integer.class).single());
  }

  @Test
  void anOrderWithoutAnAccountBecomesADeadLetter() {
    OrderPlaced placed = new OrderPlaced(2, "carol", 70);
    sender.send(placed).join();

    assertEquals(List.of(placed), bowline.sent("orders.dead", OrderPlaced.class));
  }
}
