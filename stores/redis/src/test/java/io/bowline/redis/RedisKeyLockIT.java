// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.KeyLockConformance;
import io.bowline.testkit.SeverableLeases;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** Locks lent by a real Redis. */
final class RedisKeyLockIT extends KeyLockConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected Opened open(String realm, Duration lease) {
    return SeverableLeases.process(RedisLockLeases.in(redis, realm), lease);
  }
}
