// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineTester;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;

/** The whole application, with a broker within the JVM. */
@SpringBootTest(properties = "bowline.address=memory://test")
@Import(BowlineTester.class)
final class BeanShopTest {
  @Autowired private BowlineTester bowline;
  @Autowired private BeanService beans;

  @Test
  void fiveTradesCostFiveHundredBeans() {
    bowline.awaitIdle();

    assertEquals(500, beans.left("user-7"));
    assertEquals(
        Collections.nCopies(5, new Deduction("user-7", 100)),
        bowline.sent("beans.deduct", Deduction.class));
  }
}
