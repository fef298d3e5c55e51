// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.LongRetryConformance;
import io.bowline.testkit.PlainClient;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TransportConfig;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** Keys that wait in a retry store, on a real broker. */
@Tag("long")
final class RocketLongRetriesIT extends LongRetryConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.rocketmq()) {
      @Override
      public Optional<PlainClient> plainClient() {
        return Optional.of(new PlainRocket(config().address()));
      }

      @Override
      public TransportConfig config() {
        return super.config().properties(Map.of("await", "1s"));
      }
    };
  }
}
