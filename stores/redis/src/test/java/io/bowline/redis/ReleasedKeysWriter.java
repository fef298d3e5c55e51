// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.attempt.AttemptKey;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerRange;
import io.bowline.message.LaneNumber.Range;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Writes the commands in {@code released/}, with today's stores: run by name alone, when a format
 * changes. {@link ReleasedKeysIT} knows what is stored here, and reads it.
 */
final class ReleasedKeysWriter {
  /** All names begin with it, so that nobody else's keys are touched. */
  static final String NAME = "released";

  static final String GROUP = "bean-service";
  static final String OLD_OWNER = "owner-of-the-released-version";
  static final GroupLane LANE = new GroupLane(NAME, GROUP, 3);

  private static final BrokerIdentity KAFKA =
      new BrokerIdentity(
          "kafka", Set.of("one:9092", "two:0"), new Cluster("", Set.of(), Set.of("id;=")));
  private static final BrokerIdentity RABBIT =
      new BrokerIdentity(
          "rabbitmq", Set.of("three:0"), new Cluster("/shop", Set.of("rabbit@\u00e4"), Set.of()));

  /** A group in the middle of a move. */
  static final TopicBrokerPlacement MOVING =
      new TopicBrokerPlacement(
          GroupOrOutbox.group(GROUP, NAME),
          NAME,
          MoveState.MOVING,
          KAFKA,
          4,
          RABBIT,
          Set.of("dead", "shed"));

  static final ChainState PLAIN_CHAIN =
      new ChainState(
          "shop",
          7,
          new Extent(1, 4_095, true),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          Counts.NONE);
  static final ChainState RICH_CHAIN =
      new ChainState(
          "trade-\u00e4",
          7,
          new Extent(3, 300, false),
          List.of(5L, Long.MIN_VALUE),
          List.of(new Range(4, 4), new Range(200, 210)),
          List.of(new Range(20, 29)),
          List.of(
              new Absent(
                  305, 306, 1_700_000_000_000L, true, true, List.of(new KeyNumbers("k", 5, 6)))),
          new Counts(List.of(new Range(17, 18)), 9));

  static DedupeKey handled(String id) {
    return new DedupeKey(NAME, GROUP, id);
  }

  static AttemptKey attempted(String id) {
    return new AttemptKey(NAME, GROUP, id);
  }

  /**
   * @param from since when the ids that are to be made have their times
   */
  static LeaseTerms terms(Duration length, long from) {
    return new LeaseTerms(length, Duration.ZERO, from, from + 1_000);
  }

  @Test
  void write() throws Exception {
    try (ReleasedKeys keys = new ReleasedKeys();
        RedisAccess redis = RedisAccess.connect(Servers.redis().address())) {
      keys.delete();
      storeWhatWasHandled(redis);
      storeNumbers(redis);
      storeLeases(redis);
      String commands = keys.commands();
      Path folder = Files.createDirectories(Path.of("target", "released"));
      Files.writeString(folder.resolve(ReleasedKeys.file(ReleasedKeys.NEWEST)), commands);
      assertTrue(commands.contains("bowline:workers:released"), commands);
    }
  }

  private static void storeWhatWasHandled(RedisAccess redis) {
    RedisDedupeStore dedupe = RedisDedupeStore.in(redis).lease(ReleasedKeys.FOREVER);
    assertTrue(dedupe.done(claim(dedupe, "done/1")));
    claim(dedupe, "at-work");

    RedisAttemptStore attempts = RedisAttemptStore.in(redis);
    for (int attempt = 1; attempt <= 3; attempt++) {
      assertEquals(List.of(attempt), attempts.begin(List.of(attempted("thrice"))));
    }
    assertEquals(List.of(1), attempts.begin(List.of(attempted("once"))));

    RedisGapStore gaps = RedisGapStore.in(redis);
    assertTrue(gaps.save(gaps.claim(LANE), List.of(PLAIN_CHAIN, RICH_CHAIN)));
    assertTrue(gaps.placements().orElseThrow().compareAndSet(null, MOVING));
  }

  private static Claim claim(RedisDedupeStore store, String id) {
    return ((Answer.Mine) store.claim(handled(id))).claim();
  }

  private static void storeNumbers(RedisAccess redis) {
    SequenceKey key = new SequenceKey(NAME, "user 5");
    List<Long> drawn =
        RedisKeySequences.in(redis).next(NAME, List.of(key, key, key), Duration.ofSeconds(5));
    assertEquals(List.of(1L, 2L, 3L), drawn);
    assertEquals(150, RedisIdBlocks.in(redis, NAME).reserve(150).count());
  }

  private static void storeLeases(RedisAccess redis) {
    RedisWorkerLeases workers = RedisWorkerLeases.in(redis, NAME);
    LeaseTerms terms = terms(ReleasedKeys.FOREVER, 5_000);
    assertTrue(workers.take(new WorkerRange(0, 0), OLD_OWNER, terms).isPresent());
    WorkerLease ended = workers.take(new WorkerRange(1, 1), "ended", terms).orElseThrow();
    workers.giveBack(ended, terms(Duration.ZERO, 5_000));

    RedisLockLeases locks = RedisLockLeases.in(redis, NAME);
    assertTrue(locks.take("held", OLD_OWNER, ReleasedKeys.FOREVER).isPresent());
    locks.giveBack(locks.take("free", OLD_OWNER, Duration.ofMinutes(1)).orElseThrow());
  }
}
