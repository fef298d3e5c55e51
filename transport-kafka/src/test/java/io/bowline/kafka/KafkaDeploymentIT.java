// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.DeploymentConformance;
import io.bowline.transport.TransportConfig;
import java.util.Map;

/** A rolling deployment on Kafka. */
class KafkaDeploymentIT extends DeploymentConformance {
  Map<String, String> properties() {
    return Map.of();
  }

  @Override
  protected BrokerFixture broker() {
    return new KafkaFixture() {
      @Override
      public TransportConfig config() {
        return super.config().properties(properties());
      }
    };
  }

  @Override
  protected boolean redeliversFromFirstUnacknowledged() {
    return true;
  }
}
