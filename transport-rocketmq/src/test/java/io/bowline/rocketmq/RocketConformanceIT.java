// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.PlainClient;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.TransportConformance;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What every transport does, on a real RocketMQ. */
@Tag("contract")
@Execution(ExecutionMode.CONCURRENT)
final class RocketConformanceIT extends TransportConformance {
  private static final Duration LEASE = Duration.ofSeconds(6);

  @Override
  protected BrokerFixture broker() {
    return fixture(Servers.rocketmq());
  }

  static BrokerFixture fixture(BrokerServer server) {
    return new ServerFixture(server) {
      @Override
      public Optional<PlainClient> plainClient() {
        return Optional.of(new PlainRocket(config().address()));
      }

      @Override
      public TransportConfig config() {
        return super.config().properties(Map.of("invisible", LEASE.toSeconds() + "s"));
      }

      @Override
      public Duration lease() {
        return LEASE;
      }
    };
  }
}
