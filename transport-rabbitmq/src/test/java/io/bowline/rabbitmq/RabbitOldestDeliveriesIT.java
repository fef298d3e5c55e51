// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRabbit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Tests deliveries on RabbitMQ 3.10, where a waiting consumer has no priority. */
@Tag("long")
final class RabbitOldestDeliveriesIT extends RabbitDeliveriesIT {
  private static @Nullable LocalRabbit oldest;

  @Override
  BrokerServer server() {
    return Objects.requireNonNull(oldest);
  }

  @BeforeAll
  static void startBroker() {
    oldest = LocalRabbit.startOldest();
  }

  @AfterAll
  static void closeBroker() {
    if (oldest != null) {
      oldest.close();
    }
  }
}
