// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.DeploymentConformance;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/** A rolling deployment on RocketMQ. Only a proxy in cluster mode can be put at a distance. */
@Tag("long")
final class RocketDeploymentIT extends DeploymentConformance {
  private static final class Cluster {
    static final LocalRocket SERVER = LocalRocket.startNew(LocalRocketSetup.plain().cluster());
  }

  @AfterAll
  static void stopCluster() {
    Cluster.SERVER.close();
  }

  @Override
  protected BrokerFixture broker() {
    return BrokerFixture.of(Cluster.SERVER);
  }

  @Override
  protected boolean redeliversFromFirstUnacknowledged() {
    return true;
  }
}
