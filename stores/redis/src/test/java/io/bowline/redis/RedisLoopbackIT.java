// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class RedisLoopbackIT {

  @Test
  void theLocalRedisListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.redis());
  }
}
