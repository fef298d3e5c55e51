// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.sequence.KeySequences;
import io.bowline.testkit.KeySequencesConformance;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;

/** Numbers of keys that a real Redis counts. */
final class RedisKeySequencesIT extends KeySequencesConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected KeySequences open() {
    return RedisKeySequences.in(redis);
  }
}
