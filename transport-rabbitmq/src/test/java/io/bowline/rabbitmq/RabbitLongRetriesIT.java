// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.PlainRabbit;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.LongRetryConformance;
import io.bowline.testkit.PlainClient;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** Keys that wait in a retry store, on a real broker. */
@Tag("long")
final class RabbitLongRetriesIT extends LongRetryConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.rabbitmq()) {
      @Override
      public Optional<PlainClient> plainClient() {
        return Optional.of(new PlainRabbit(config()));
      }
    };
  }
}
