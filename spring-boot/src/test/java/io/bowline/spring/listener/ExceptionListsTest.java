// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The properties that list classes of exceptions. */
final class ExceptionListsTest {
  static class Failing extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String order) {
      seen().add(order);
      throw new ArithmeticException("no price");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s,", ",%s", "%1$s, ,%1$s"})
  void aStrayCommaIsIgnored(String list) {
    Billing billing =
        new Billing(Failing.class)
            .with(
                "bowline.listener.fatal=" + list.formatted(ArithmeticException.class.getName()),
                "bowline.listener.retryable=" + list.formatted(SecurityException.class.getName()),
                "bowline.listener.circuit-breaker.failures=5",
                "bowline.listener.circuit-breaker.exceptions="
                    + list.formatted(SecurityException.class.getName()));
    billing.run(_ -> assertEquals(List.of("once"), billing.handle(Billing.order("once"))));
  }
}
