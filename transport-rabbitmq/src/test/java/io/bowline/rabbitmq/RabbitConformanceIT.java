// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.PlainRabbit;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.PlainClient;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.TransportConformance;
import io.bowline.testkit.servers.Servers;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("contract")
@Execution(ExecutionMode.CONCURRENT)
final class RabbitConformanceIT extends TransportConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.rabbitmq()) {
      @Override
      public Optional<PlainClient> plainClient() {
        return Optional.of(new PlainRabbit(config()));
      }
    };
  }

  @Override
  protected Map<String, String> impossible() {
    return Map.of("aNewGroupStartsAtATime", "a queue has no messages from before its creation");
  }
}
