// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.servers.LocalRedisSentinels;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** All stores on the primary that sentinels name. */
@Tag("long")
final class SentinelIT extends StoreKits {
  @AutoClose private static LocalRedisSentinels servers;
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void start() {
    servers = LocalRedisSentinels.startNew();
    redis = RedisAccess.connect(servers.address());
  }

  @Override
  RedisAccess redis() {
    return redis;
  }
}
