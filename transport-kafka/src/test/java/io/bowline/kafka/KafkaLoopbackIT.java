// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class KafkaLoopbackIT {

  @Test
  void theLocalKafkaListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.kafka());
  }
}
