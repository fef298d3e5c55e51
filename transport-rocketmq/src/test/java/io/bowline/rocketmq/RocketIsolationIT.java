// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.IsolationConformance;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.TransportConfig;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;

/**
 * Trouble stays local on a real RocketMQ. The lanes of these tests are in different queues: lanes
 * that share a queue wait for each other.
 */
final class RocketIsolationIT extends IsolationConformance {
  private static final class Cluster {
    // Only in cluster mode can the link to it be slowed down and cut.
    static final LocalRocket SERVER = LocalRocket.startNew(LocalRocketSetup.plain().cluster());
  }

  @AfterAll
  static void stopCluster() {
    Cluster.SERVER.close();
  }

  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Cluster.SERVER) {
      @Override
      public TransportConfig config() {
        return super.config().properties(Map.of("await", "1s"));
      }

      @Override
      public int tooLarge() {
        return 5 << 20;
      }
    };
  }

  /** A queue delivers 32 messages at a time, and a key has one send in flight. */
  @Override
  protected int backlog() {
    return Math.min(super.backlog(), 2_000);
  }
}
