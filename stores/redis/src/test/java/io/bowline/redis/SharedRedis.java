// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.dedupe.DedupeKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;

/** Connects to the Redis that the tests share. */
final class SharedRedis {
  private SharedRedis() {}

  /**
   * Waits until the connection is open. On a busy machine, the first one of a JVM can take longer
   * to load its classes than a call may wait.
   */
  static RedisAccess connect() {
    RedisAccess redis = RedisAccess.connect(Servers.redis().address());
    Patience.until("Redis answers", () -> answers(redis));
    return redis;
  }

  private static boolean answers(RedisAccess redis) {
    try {
      return !RedisDedupeStore.in(redis).isDone(new DedupeKey("unused", "unused", "unused"));
    } catch (RedisStoreException _) {
      return false;
    }
  }
}
