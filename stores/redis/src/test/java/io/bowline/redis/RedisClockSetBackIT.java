// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Leases of processes that died while the clock of Redis was an hour ahead, after it was corrected:
 * they end after their length, and not after an hour.
 */
final class RedisClockSetBackIT {
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final WorkerRange ONE = new WorkerRange(3, 3);
  private static final LeaseTerms TERMS = new LeaseTerms(SHORT, SHORT, 1, 2);

  private final String name = "clock-" + UUID.randomUUID();
  private final RedisAccess redis = SharedRedis.connect();
  private final RedisClient client = RedisClient.create(Servers.redis().address());
  private final RedisCommands<String, String> commands = client.connect().sync();

  @AfterEach
  void close() {
    redis.close();
    client.shutdown();
  }

  /** The only key of this test. */
  private String key() {
    List<String> keys = commands.keys("bowline:*" + name + "*");
    assertEquals(1, keys.size(), keys::toString);
    return keys.getFirst();
  }

  /** A text that begins with a time, as if it had been written while the clock was ahead. */
  private static String anHourAhead(String text) {
    int end = text.indexOf(' ');
    return Long.parseLong(text.substring(0, end)) + 3_600_000 + text.substring(end);
  }

  @Test
  void aLock() {
    RedisLockLeases locks = RedisLockLeases.in(redis, name);
    assertTrue(locks.take("user-7", "dead", SHORT).isPresent());
    assertTrue(commands.hincrby(key(), "free", 3_600_000) > 0);
    Patience.until("the lock is free", () -> locks.take("user-7", "next", SHORT).isPresent());
  }

  private void workerIdIsFreeSoon(RedisWorkerLeases workers) {
    assertEquals(false, commands.hset(key(), "3", anHourAhead(commands.hget(key(), "3"))));
    LeaseTerms next = new LeaseTerms(SHORT, SHORT, 3, 4);
    Patience.until("the id is free", () -> workers.take(ONE, "next", next).isPresent());
  }

  @Test
  void aWorkerId() {
    RedisWorkerLeases workers = RedisWorkerLeases.in(redis, name);
    assertTrue(workers.take(ONE, "dead", TERMS).isPresent());
    workerIdIsFreeSoon(workers);
  }

  @Test
  void aWorkerIdThatWasGivenBack() {
    RedisWorkerLeases workers = RedisWorkerLeases.in(redis, name);
    WorkerLease ended = workers.take(ONE, "ended", TERMS).orElseThrow();
    workers.giveBack(ended, TERMS);
    workerIdIsFreeSoon(workers);
  }

  @Test
  void aClaimOfAMessage() {
    RedisDedupeStore store = RedisDedupeStore.in(redis).lease(SHORT);
    DedupeKey message = new DedupeKey("orders", name, "m1");
    Claim dead = assertInstanceOf(Answer.Mine.class, store.claim(message)).claim();
    assertEquals(message, dead.message());
    assertEquals("OK", commands.set(key(), anHourAhead(commands.get(key()))));
    Patience.until("it is claimed", () -> store.claim(message) instanceof Answer.Mine);
  }
}
