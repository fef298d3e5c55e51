// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.servers.LocalRedisSentinels;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** All stores on the primary that sentinels name. */
@Tag("long")
final class SentinelIT extends StoreKits {
  private static LocalRedisSentinels servers;
  private static RedisAccess redis;

  @BeforeAll
  static void start() {
    servers = LocalRedisSentinels.startNew();
    redis = RedisAccess.connect(servers.address());
  }

  @AfterAll
  static void close() {
    redis.close();
    servers.close();
  }

  @Override
  RedisAccess redis() {
    return redis;
  }
}
