// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.testkit.DedupeStoreConformance;
import io.bowline.testkit.servers.Servers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.UUID;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What took effect, remembered in a real Redis. */
final class RedisDedupeStoreIT extends DedupeStoreConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected DedupeStore open(Duration lease) {
    return RedisDedupeStore.in(redis).lease(lease);
  }

  @Test
  void processedMessagesExpireAfterTheirTime() {
    RedisDedupeStore store = RedisDedupeStore.in(redis).remembers(Duration.ofDays(15));
    DedupeKey message = new DedupeKey("topic-" + UUID.randomUUID(), "billing", "m/1");
    Answer.Mine mine = assertInstanceOf(Answer.Mine.class, store.claim(message));
    assertTrue(store.done(mine.claim()));
    RedisClient client = RedisClient.create(Servers.redis().address());
    try (StatefulRedisConnection<String, String> connection = client.connect()) {
      long left = connection.sync().pttl("bowline:dedupe:{" + message.topic() + "/billing/m%2F1}");
      long day = Duration.ofDays(1).toMillis();
      assertTrue(left > 14 * day && left <= 15 * day + 60_000, "left: " + left);
    } finally {
      client.shutdown();
    }
  }

  @Test
  void recordsOfAReleasedVersionAreRecognisedUnlessTheMessageIsNewer() {
    RedisDedupeStore store = RedisDedupeStore.in(redis);
    String topic = "topic-" + UUID.randomUUID();
    long now = System.currentTimeMillis();
    long hour = Duration.ofHours(1).toMillis();
    long left = store.remembers().plus(store.lease()).toMillis() - hour;
    RedisClient client = RedisClient.create(Servers.redis().address());
    try (StatefulRedisConnection<String, String> connection = client.connect()) {
      String key = "bowline:dedupe:{" + topic + "/billing/%s}";
      String token = " " + UUID.randomUUID() + "/60000";
      connection.sync().set(key.formatted("done"), "done" + token, SetArgs.Builder.px(left));
      connection.sync().set(key.formatted("busy"), (now + hour) + token, SetArgs.Builder.px(left));
      connection
          .sync()
          .set(key.formatted("expired"), (now - hour) + token, SetArgs.Builder.px(left));
    } finally {
      client.shutdown();
    }
    BiFunction<String, Long, Answer> claim =
        (base, timestamp) ->
            store.claim(
                new DedupeKey(topic, "billing", base + "~" + timestamp + ".0123456789abcdef"));
    assertInstanceOf(Answer.Done.class, claim.apply("done", now - 2 * hour));
    assertInstanceOf(Answer.Mine.class, claim.apply("done", now));
    assertInstanceOf(Answer.Busy.class, claim.apply("busy", 0L));
    assertInstanceOf(Answer.Mine.class, claim.apply("expired", 0L));

    RedisDedupeStore hasty = store.remembers(Duration.ofDays(8));
    DedupeKey newer = new DedupeKey(topic, "billing", "done~" + now + ".fedcba9876543210");
    assertInstanceOf(Answer.Mine.class, hasty.claim(newer), "the record's time is unknown");
  }

  @Test
  void aTimeThatIsTooShortIsRefused() {
    RedisDedupeStore store = RedisDedupeStore.in(redis);
    assertThrows(IllegalArgumentException.class, () -> store.lease(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> store.remembers(Duration.ofNanos(7)));
    assertEquals(Duration.ofDays(30), store.remembers());
  }
}
