// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.IsolationConformance;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TransportConfig;
import java.util.Map;

/** Trouble stays local on a real RabbitMQ. */
final class RabbitIsolationIT extends IsolationConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.rabbitmq()) {
      @Override
      public TransportConfig config() {
        return Boolean.getBoolean("bowline.long")
            ? super.config()
            : super.config().properties(Map.of("prefetch", "100"));
      }

      @Override
      public int tooLarge() {
        return 17 << 20;
      }
    };
  }
}
