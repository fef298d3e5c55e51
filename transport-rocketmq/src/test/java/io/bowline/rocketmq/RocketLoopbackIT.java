// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class RocketLoopbackIT {

  @Test
  void theLocalRocketListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.rocketmq());
  }
}
