// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.servers.LocalRedisCluster;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** All stores on a Redis Cluster, by the address of one replica. */
@Tag("long")
final class RedisClusterDeploymentIT extends StoreKits {
  @AutoClose private static LocalRedisCluster servers;
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void start() {
    servers = LocalRedisCluster.startNew();
    redis = RedisAccess.connect(servers.replica(0).address());
  }

  @Override
  RedisAccess redis() {
    return redis;
  }
}
