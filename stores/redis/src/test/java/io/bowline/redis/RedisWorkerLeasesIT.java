// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.id.WorkerLeases;
import io.bowline.testkit.WorkerLeasesConformance;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** Worker ids lent by a real Redis. */
final class RedisWorkerLeasesIT extends WorkerLeasesConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected WorkerLeases open(String name) {
    return RedisWorkerLeases.in(redis, name);
  }
}
