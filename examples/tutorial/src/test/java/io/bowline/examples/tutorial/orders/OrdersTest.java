// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.examples.tutorial.OrderPlaced;
import io.bowline.spring.BowlineTester;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.transaction.support.TransactionTemplate;

@SpringBootTest
@ActiveProfiles({"orders", "test"})
@Import(BowlineTester.class)
final class OrdersTest {
  @Autowired private BowlineTester bowline;
  @Autowired private Orders orders;
  @Autowired private TransactionTemplate transactions;

  @Test
  void onlyACommittedOrderIsSent() {
    orders.place("anna", 30);
    transactions.executeWithoutResult(transaction -> {
      orders.place("bob", 50);
      transaction.setRollbackOnly();
    });

    assertEquals(
        List.of(new OrderPlaced(1, "anna", 30)), bowline.sent("orders", OrderPlaced.class));
  }
}
