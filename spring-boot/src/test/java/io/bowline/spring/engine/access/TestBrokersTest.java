// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BrokerAwayTest;
import io.bowline.testkit.memory.InMemoryBroker;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/** Contexts with the same in-memory address. */
final class TestBrokersTest {
  private static final String NAME = "of-cached-contexts";

  @ImportAutoConfiguration(BowlineAutoConfiguration.class)
  static class Service {}

  @ContextConfiguration(classes = Service.class)
  @TestPropertySource(
      properties = {"bowline.address=memory://" + NAME, "bowline.topics[0].name=orders"})
  static class First {}

  @TestPropertySource(properties = "another=context")
  static class Second extends First {}

  private static int storedAfterASend(TestContext test) {
    Bowline bowline = test.getApplicationContext().getBean(Bowline.class);
    try (ReliableProducer producer = bowline.producer("test").open()) {
      producer.send(Billing.order("one")).join();
    }
    return InMemoryBroker.named(NAME).stored(Billing.TOPIC).size();
  }

  @Test
  void aCachedContextKeepsItsBrokerToItselfUntilItIsClosed() {
    TestContext first = new TestContextManager(First.class).getTestContext();
    TestContext second = new TestContextManager(Second.class).getTestContext();
    try {
      assertEquals(1, storedAfterASend(first));
      assertEquals(1, storedAfterASend(second));
      first.markApplicationContextDirty(null);
      assertEquals(2, storedAfterASend(first));
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
  }

  @Test
  void contextsThatATestStartsItselfShareIt() {
    Billing receiving = new Billing(BrokerAwayTest.Worker.class);
    Billing sending = new Billing().with("bowline.address=" + receiving.broker.address());
    receiving.run(
        one -> {
          sending.run(other -> sending.send(Billing.order("one")));
          assertEquals(List.of("one"), receiving.handle());
        });
  }
}
