// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.id.IdBlocks;
import io.bowline.testkit.IdBlocksConformance;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** Numbers of counters of a real Redis. */
final class RedisIdBlocksIT extends IdBlocksConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected IdBlocks open(String counter) {
    return RedisIdBlocks.in(redis, counter);
  }
}
