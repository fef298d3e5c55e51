// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.redis.ReleasedKeysWriter.GROUP;
import static io.bowline.redis.ReleasedKeysWriter.LANE;
import static io.bowline.redis.ReleasedKeysWriter.NAME;
import static io.bowline.redis.ReleasedKeysWriter.OLD_OWNER;
import static io.bowline.redis.ReleasedKeysWriter.attempted;
import static io.bowline.redis.ReleasedKeysWriter.handled;
import static io.bowline.redis.ReleasedKeysWriter.terms;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.GapStore;
import io.bowline.id.IdBlock;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.lock.LockLease;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.sequence.SequenceKey;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What {@link ReleasedKeysWriter} stored by a released version is read by this one, every value of
 * it, and this one continues from there. Each test has keys that no other one uses.
 */
@ParameterizedClass(name = "format {0}")
@MethodSource("io.bowline.redis.ReleasedKeys#versions")
final class ReleasedKeysIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @AutoClose private static RedisAccess redis;

  private final int version;

  ReleasedKeysIT(int version) {
    this.version = version;
  }

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @BeforeParameterizedClassInvocation
  static void restore(int version) throws IOException {
    try (ReleasedKeys keys = new ReleasedKeys()) {
      keys.restore(redis, version);
    }
  }

  @Test
  void theDedupeStoreKnowsProcessedAndClaimedMessages() {
    RedisDedupeStore store = RedisDedupeStore.in(redis);
    assertEquals(new Answer.Done(), store.claim(handled("done/1")));
    Duration left = assertInstanceOf(Answer.Busy.class, store.claim(handled("at-work"))).left();
    assertTrue(left.compareTo(Duration.ofDays(365)) > 0, left::toString);
    assertTrue(store.done(new Claim(handled("at-work"), ReleasedKeys.claimToken(version))));
    assertEquals(new Answer.Done(), store.claim(handled("at-work")));
  }

  @Test
  void attemptsAreCountedOn() {
    var asked = List.of(attempted("thrice"), attempted("once"));
    assertEquals(List.of(4, 2), RedisAttemptStore.in(redis).begin(asked));
  }

  @Test
  void theNextMemberClaimsTheCompletedChainsOfItsGroup() {
    RedisGapStore store = RedisGapStore.in(redis);
    var chains = List.of(ReleasedKeysWriter.PLAIN_CHAIN, ReleasedKeysWriter.RICH_CHAIN);
    var read = store.read(NAME, GROUP);
    assertEquals(Set.of(LANE.lane()), read.keySet());
    assertEquals(Set.copyOf(chains), Set.copyOf(read.get(LANE.lane())));
    assertEquals(new GapStore.Claim(LANE, 2, chains), store.claim(LANE));
    assertFalse(store.save(new GapStore.Claim(LANE, 1, List.of()), List.of()));
    assertTrue(store.save(new GapStore.Claim(LANE, 2, chains), chains.subList(0, 1)));
  }

  @Test
  void aPlacementIsReadAndItsMoveIsFinished() {
    PlacementStore store = RedisGapStore.in(redis).placements().orElseThrow();
    TopicBrokerPlacement moving = ReleasedKeysWriter.MOVING;
    TopicBrokerPlacement stored = version >= ReleasedKeys.WITH_PLACEMENTS ? moving : null;
    assertEquals(Stream.ofNullable(stored).toList(), store.read(moving.owner()));
    TopicBrokerPlacement moved =
        moving.movedTo(Objects.requireNonNull(moving.otherBrokerOfMove()), 8);
    assertTrue(store.compareAndSet(stored, moved));
    assertEquals(List.of(moved), store.read(moving.owner()));
  }

  @Test
  void numbersFollowOnThoseThatWereDrawn() {
    SequenceKey key = new SequenceKey(NAME, "user 5");
    assertEquals(List.of(4L), RedisKeySequences.in(redis).next(NAME, List.of(key), MINUTE));
    IdBlock next = RedisIdBlocks.in(redis, NAME).reserve(10);
    assertEquals(new IdBlock(ReleasedKeys.LAST_ID + 1, 10), next);
  }

  @Test
  void workerIdsStayWithTheirOwners() {
    RedisWorkerLeases leases = RedisWorkerLeases.in(redis, NAME);
    WorkerRange two = new WorkerRange(0, 1);
    assertTrue(leases.take(two, "now", terms(MINUTE, 6_000)).isEmpty()); // 1 was used up to 6,000
    assertEquals(1, leases.take(two, "now", terms(MINUTE, 6_001)).orElseThrow().worker());
    assertTrue(leases.renew(new WorkerLease(0, OLD_OWNER), terms(MINUTE, 6_001)));
  }

  @Test
  void locksAndTheirTokensAreRespected() {
    RedisLockLeases locks = RedisLockLeases.in(redis, NAME);
    long token = ReleasedKeys.STORED_AT.toEpochMilli() * 1_000;
    assertTrue(locks.take("held", "now", MINUTE).isEmpty());
    assertTrue(locks.renew(new LockLease("held", OLD_OWNER, token), MINUTE));
    assertTrue(locks.take("free", "now", MINUTE).orElseThrow().token() > token);
  }
}
