// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.IsolationConformance;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TransportConfig;
import java.util.HashMap;
import java.util.Map;

/** Trouble stays local on a real Kafka. */
final class KafkaIsolationIT extends IsolationConformance {
  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.kafka()) {
      @Override
      public TransportConfig config() {
        Map<String, String> properties = new HashMap<>();
        properties.put("max.request.size", "5000000");
        if (!Boolean.getBoolean("bowline.long")) {
          properties.put("max.partition.fetch.bytes", "8192");
        }
        return super.config().properties(properties);
      }

      /* The client sends it, and the broker refuses it. */
      @Override
      public int tooLarge() {
        return 1_100_000;
      }
    };
  }
}
