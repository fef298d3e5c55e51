// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import io.bowline.testkit.engine.servers.ListeningSockets;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Test;

final class JdbcLoopbackIT {

  @Test
  void theLocalPostgresListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.postgres());
  }

  @Test
  void theLocalMariaDbListensOnLoopbackOnly() {
    ListeningSockets.assertLoopbackOnly(Servers.mariaDb());
  }
}
