// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.dao.OptimisticLockingFailureException;

/** Neither a sender nor a listener shares its arrays with Bowline. */
final class SharedBytesTest {
  static class Wiping extends Billing.Noting {
    void wipe(byte[] body) {
      seen().add(new String(body, UTF_8));
      Arrays.fill(body, (byte) '*');
    }
  }

  static class Failing extends Wiping {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(byte[] body) {
      wipe(body);
      throw new IllegalStateException("the vault is away");
    }
  }

  static class Conflicting extends Wiping {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void on(byte[] body) {
      wipe(body);
      if (seen().size() == 1) {
        throw new OptimisticLockingFailureException("another one was first");
      }
    }
  }

  @Test
  void theMessageItsRetryAndItsDeadLetterHaveTheBytesThatWereSet() {
    byte[] buffer = "anna".getBytes(UTF_8);
    Message message = Message.to(Billing.TOPIC).body(buffer);
    Arrays.fill(buffer, (byte) '-');
    Billing billing = new Billing(Failing.class).with("bowline.listener.retry.attempts=2");
    billing.run(_ -> {
      assertEquals(List.of("anna", "anna"), billing.handle(message));
      assertEquals(
          "anna", new String(billing.broker.stored(Billing.DEAD).getFirst().body(), UTF_8));
    });
  }

  @Test
  void aTransactionThatTheInboxRepeatsGetsThemToo() {
    Shop shop = new Shop(false).with(Conflicting.class);
    shop.run(context -> {
      context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "anna").join();
      Patience.until("it is handled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
      assertEquals(List.of("anna", "anna"), context.getBean(Wiping.class).seen());
    });
  }
}
