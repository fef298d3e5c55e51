// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.TransportConformance;
import io.bowline.testkit.servers.LocalRabbit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/**
 * Runs the conformance kit on the oldest RabbitMQ that is supported: 3.10, the machine's own on
 * Debian 12.
 */
@Tag("long")
final class RabbitOldestConformanceIT extends TransportConformance {
  private @Nullable LocalRabbit oldest;

  @Override
  protected BrokerFixture broker() {
    oldest = LocalRabbit.startOldest();
    return BrokerFixture.of(oldest);
  }

  @AfterAll
  void closeBroker() {
    if (oldest != null) {
      oldest.close();
    }
  }

  @Override
  protected Map<String, String> impossible() {
    return Map.of("aNewGroupStartsAtATime", "a queue has no messages from before its creation");
  }
}
