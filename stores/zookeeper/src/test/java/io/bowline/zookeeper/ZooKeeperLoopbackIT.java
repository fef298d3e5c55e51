// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class ZooKeeperLoopbackIT {

  @Test
  void theLocalZooKeeperListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.zooKeeper());
  }
}
