// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineTester;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.ActiveProfiles;

/** The whole application, with a broker within the JVM. */
@SpringBootTest(properties = "bowline.address=memory://test")
@Import(BowlineTester.class)
@ActiveProfiles("demo")
final class BeanShopTest {
  @Autowired private BowlineTester bowline;
  @Autowired private Invoices invoices;

  @Test
  void theFiveOrdersOfTheDemoAreBilled() {
    assertEquals(
        List.of(1, 2, 3, 4, 5),
        bowline.sent("orders", OrderPlaced.class).stream().map(OrderPlaced::number).toList());
    assertEquals(5, invoices.count());
  }

  @Test
  void theEventOfAnAggregateIsSentOnce(@Autowired Orders orders) {
    orders.changeAddress("anna", "Harbour Road 1");
    assertEquals(
        List.of(new AddressChanged("anna", "Harbour Road 1")),
        bowline.sent("orders", AddressChanged.class));
  }
}
