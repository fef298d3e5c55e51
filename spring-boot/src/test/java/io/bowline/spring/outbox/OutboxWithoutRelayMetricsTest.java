// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** An instance that runs no relay still reports how long messages have waited. */
final class OutboxWithoutRelayMetricsTest {
  private final Shop shop = new Shop(false).with(Metrics.class);

  static class Metrics extends SimpleMeterRegistry {}

  private static void append(ApplicationContext context) {
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(
            _ -> context.getBean(TransactionalOutbox.class).append(Shop.TOPIC, "anna", "1"));
  }

  @Test
  void aRelayThatIsTurnedOffLeavesTheAgeButNotTheRows() {
    shop.property("bowline.outbox.relay.enabled", "false")
        .property("bowline.outbox.relay.warn-after", "50ms")
        .run(context -> {
          MeterRegistry meters = context.getBean(MeterRegistry.class);
          Gauge oldest = meters.get("bowline.outbox.oldest").tag("outbox", "trades").gauge();
          assertThat(oldest.value()).isZero();
          append(context);
          Patience.until("the message ages", () -> oldest.value() > 0);
          assertThat(meters.find("bowline.outbox.rows").gauge()).isNull();
          context.stop();
          assertThat(meters.find("bowline.outbox.oldest").gauge()).isNull();
        });
  }

  @Test
  void aRelayThatWaitsForItsBrokerLeavesTheAgeUntilItRuns() {
    shop.broker.kill();
    shop.run(context -> {
      MeterRegistry meters = context.getBean(MeterRegistry.class);
      assertThat(meters.find("bowline.outbox.oldest").gauge()).isNotNull();
      assertThat(meters.find("bowline.outbox.rows").gauge()).isNull();
      shop.broker.start();
      Patience.until("the relay runs", () -> meters.find("bowline.outbox.rows").gauge() != null);
      assertThat(meters.find("bowline.outbox.oldest").gauge()).isNotNull();
    });
  }
}
