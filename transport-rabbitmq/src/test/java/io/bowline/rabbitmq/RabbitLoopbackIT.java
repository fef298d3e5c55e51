// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class RabbitLoopbackIT {

  @Test
  void theLocalRabbitListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.rabbitmq());
  }
}
