// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BrokerAwayTest;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Lazy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Beans of the application that ask for those of the starter. */
final class InjectionTest {
  static class Lazily {
    final TransactionalOutbox outbox;
    final BowlineSender sender;
    final ListenerRegistry listeners;

    Lazily(
        @Lazy TransactionalOutbox outbox,
        @Lazy BowlineSender sender,
        @Lazy ListenerRegistry listeners) {
      this.outbox = outbox;
      this.sender = sender;
      this.listeners = listeners;
    }
  }

  record Orders(TransactionalOutbox outbox) {}

  @Test
  void theyMayBeInjectedLazily() {
    Shop shop = new Shop(false).with(Lazily.class);
    shop.run(context -> {
      Lazily beans = context.getBean(Lazily.class);
      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(_ -> beans.outbox.append(Shop.TOPIC, "anna", "appended"));
      beans.sender.send(Shop.TOPIC, "anna", "sent").join();
      assertEquals(Set.of(), beans.listeners.ids());
      Patience.until("both are sent", () -> shop.broker.stored(Shop.TOPIC).size() == 2);
    });
  }

  @Test
  void aBeanThatNeedsAMissingOutboxLearnsWhatIsMissing() {
    new Billing(Orders.class).with("bowline.outbox.name=shop").isRefused("MongoTransactionManager");
  }

  @Test
  void aMissingTopicNamesTheProperty() {
    new Billing(BrokerAwayTest.Worker.class)
        .with("bowline.topics[0].name=other", "bowline.create-topics=never")
        .isRefused("bowline.topics");
  }
}
