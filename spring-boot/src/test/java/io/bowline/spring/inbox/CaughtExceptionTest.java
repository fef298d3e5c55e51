// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.util.NoSuchElementException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.transaction.annotation.Transactional;

/** A listener with an inbox catches the exception of a transactional service. */
final class CaughtExceptionTest {
  private static final String DEAD = "beans.dead";

  static class Refunds {
    @Transactional
    public void refund(String order) {
      throw new NoSuchElementException(order);
    }

    @Transactional(noRollbackFor = NoSuchElementException.class)
    public void refundWithRule(String order) {
      throw new NoSuchElementException(order);
    }
  }

  record IgnoringUnknownOrders(Refunds refunds, Shop.Trades ignored) {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = DEAD, inbox = true)
    void refund(String order) {
      try {
        if (order.equals("with rule")) {
          refunds.refundWithRule(order);
        } else {
          refunds.refund(order);
        }
      } catch (NoSuchElementException _) {
        ignored.store(order);
      }
    }
  }

  @ParameterizedTest(name = "JPA: {0}, messages per transaction: {1}")
  @CsvSource({"false, 1", "true, 1", "false, 10", "true, 10"})
  void theDeadLetterNamesACureThatWorks(boolean jpa, String messagesPerTransaction) {
    Shop shop =
        new Shop(jpa)
            .with(Refunds.class)
            .with(IgnoringUnknownOrders.class)
            .property("bowline.topics[0].dead-letters", DEAD)
            .property("bowline.listener.retry.attempts", "1")
            .property("bowline.listener.messages-per-transaction", messagesPerTransaction);
    shop.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      sender.send(Shop.TOPIC, "anna", "without rule").join();
      sender.send(Shop.TOPIC, "anna", "with rule").join();
      Patience.until("both are done", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);

      assertThat(shop.broker.stored(DEAD))
          .map(letter -> letter.headers().get(DeadLetterHeaders.REASON))
          .singleElement()
          .asString()
          .contains("exception of a @Transactional method", "noRollbackFor");
      assertThat(context.getBean(Shop.Trades.class).count()).isOne();
    });
  }
}
