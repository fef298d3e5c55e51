// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.redis.PlainRedis.count;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.attempt.AttemptKey;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.GapStore;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerRange;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRedisCluster;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A Redis Cluster is found by its address, and followed when its nodes fail. */
final class ClusterFailoverIT {
  private static final Duration HOUR = Duration.ofHours(1);

  @AutoClose private static LocalRedisCluster cluster;
  @AutoClose private final PlainRedis plain = new PlainRedis();
  private final String name = "test-" + UUID.randomUUID();

  @BeforeAll
  static void start() {
    cluster = LocalRedisCluster.startNew();
  }

  private static String keyOf(DedupeKey message) {
    return RedisKeyNames.of("dedupe", message.topic(), message.group(), message.messageId());
  }

  private DedupeKey messageOn(int shard) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> new DedupeKey(name, "billing", "m" + i))
        .filter(message -> LocalRedisCluster.shardOf(SlotHash.getSlot(keyOf(message))) == shard)
        .findFirst()
        .orElseThrow();
  }

  private String keyOn(int shard) {
    return keyOf(messageOn(shard)) + ":count";
  }

  private static Claim claim(RedisDedupeStore store, DedupeKey message) {
    return assertInstanceOf(Answer.Mine.class, store.claim(message)).claim();
  }

  /** The user that the manual recommends. */
  private void addUser(BrokerServer node) {
    String rules =
        "SETUSER billing on >password ~bowline:* +@read +@write +@connection -@dangerous +eval"
            + " +evalsha +info +time +cluster|nodes";
    plain
        .at(node)
        .dispatch(
            CommandType.ACL,
            new StatusOutput<>(StringCodec.UTF8),
            new CommandArgs<>(StringCodec.UTF8).addValues(rules.split(" ")));
  }

  /** Counts on a shard as soon as it works, while a neighbour is used and must never fail. */
  private long countBesideNeighbour(RedisAccess redis, int shard) {
    String healthy = keyOn((shard + 1) % LocalRedisCluster.SHARDS);
    CompletableFuture<Long> recovered =
        CompletableFuture.supplyAsync(() -> Patiently.ask(() -> count(redis, keyOn(shard))));
    AtomicLong counted = new AtomicLong(count(redis, healthy));
    Patience.until(
        "the shard works again",
        () -> {
          assertEquals(counted.incrementAndGet(), count(redis, healthy));
          return recovered.isDone();
        });
    return recovered.join();
  }

  @Test
  void allStoresWorkByTheAddressOfOneNode() {
    for (int shard = 0; shard < LocalRedisCluster.SHARDS; shard++) {
      addUser(cluster.primary(shard));
      addUser(cluster.replica(shard));
    }
    try (RedisAccess redis =
        RedisAccess.connect(cluster.replica(1).address().replace("//", "//billing:password@"))) {
      RedisDedupeStore dedupe = RedisDedupeStore.in(redis);
      for (int shard = 0; shard < LocalRedisCluster.SHARDS; shard++) {
        assertTrue(dedupe.done(claim(dedupe, messageOn(shard))));
      }
      RedisGapStore gaps = RedisGapStore.in(redis);
      assertTrue(gaps.save(gaps.claim(new GapStore.GroupLane(name, "billing", 0)), List.of()));
      List<AttemptKey> attempts =
          List.of(new AttemptKey(name, "billing", "a"), new AttemptKey(name, "billing", "b"));
      assertEquals(List.of(1, 1), RedisAttemptStore.in(redis).begin(attempts));
      List<SequenceKey> keys = List.of(new SequenceKey("a", "k"), new SequenceKey("b", "k"));
      assertEquals(List.of(1L, 1L), RedisKeySequences.in(redis).next(name, keys, HOUR));
      assertTrue(RedisLockLeases.in(redis, name).take("k", "me", HOUR).isPresent());
      assertTrue(RedisIdBlocks.in(redis, name).reserve(1).first() > 0);
      assertTrue(
          RedisWorkerLeases.in(redis, name)
              .take(new WorkerRange(0, 0), "me", new LeaseTerms(HOUR, HOUR, 1, 2))
              .isPresent());
    }
  }

  @Test
  void aClientForSingleServersGetsTheRemedy() {
    try (RedisClient client = RedisClient.create(cluster.primary(0).address());
        RedisAccess redis = RedisAccess.of(client)) {
      Exception refused = assertThrows(RedisStoreException.class, () -> count(redis, keyOn(1)));
      assertTrue(refused.toString().contains("RedisClusterClient"), refused::toString);
    }
  }

  @Test
  void aDatabaseNumberIsNotIgnored() {
    assertThrows(
        IllegalArgumentException.class, () -> RedisAccess.connect(cluster.address() + "/1"));
    try (RedisAccess redis = RedisAccess.connect(cluster.primary(0).address() + "/1")) {
      Exception refused = assertThrows(RedisStoreException.class, () -> count(redis, keyOn(0)));
      assertTrue(refused.toString().contains("SELECT is not allowed"), refused::toString);
    }
  }

  @Test
  void aSilentPrimaryIsLeftForItsReplicaAndOtherShardsDoNotNotice() {
    BrokerServer old = cluster.primary(0);
    RedisURI uri = RedisURI.create(old.address());
    uri.setTimeout(RedisAccess.ANSWER_WITHIN);
    try (RedisClusterClient client = RedisClusterClient.create(uri);
        RedisAccess redis = RedisAccess.of(client)) {
      RedisDedupeStore store = RedisDedupeStore.in(redis);
      List<Claim> claims = List.of(claim(store, messageOn(0)), claim(store, messageOn(1)));
      assertEquals(1, count(redis, keyOn(0)));
      cluster.awaitReplicated(0);
      old.pause();
      try {
        RedisCommands<String, String> neighbour = plain.at(cluster.primary(1));
        String lease = neighbour.get(keyOf(messageOn(1)));
        assertThrows(RedisStoreException.class, () -> store.extend(claims));
        assertNotEquals(lease, neighbour.get(keyOf(messageOn(1))), "the healthy shard's claim");
        cluster.promote(0);
        assertEquals(2, countBesideNeighbour(redis, 0));
        assertTrue(store.done(claims.getFirst()));
      } finally {
        old.resume();
      }
    }
    cluster.awaitReplicated(0);
  }

  @Test
  @Tag("long")
  void aSilentlyDroppedConnectionToOneNodeIsReplaced() {
    try (LocalRedisCluster own = LocalRedisCluster.startNew();
        RedisAccess redis = RedisAccess.connect(own.primary(1).address())) {
      FaultProxy proxy = own.primary(0).proxied().orElseThrow().proxy();
      plain.at(own.primary(0)).configSet("cluster-announce-port", "" + proxy.port());
      for (int shard = 0; shard < LocalRedisCluster.SHARDS; shard++) {
        for (BrokerServer node : List.of(own.primary(shard), own.replica(shard))) {
          RedisCommands<String, String> view = plain.at(node);
          Patience.until(
              "the proxy is announced",
              () -> view.clusterNodes().contains(":" + proxy.port() + "@"));
        }
      }
      assertEquals(1, count(redis, keyOn(0)));
      proxy.freezePresent();
      assertEquals(2, countBesideNeighbour(redis, 0));

      proxy.dropAnswers();
      CompletableFuture<Long> unanswered =
          CompletableFuture.supplyAsync(() -> count(redis, keyOn(0)));
      RedisCommands<String, String> direct = plain.at(own.primary(0));
      Patience.until("it has run", () -> "3".equals(direct.get(keyOn(0))));
      proxy.cutAll();
      assertThrows(CompletionException.class, unanswered::join);
      assertEquals(4, countBesideNeighbour(redis, 0), "a command in flight is not repeated");
    }
  }

  @Test
  void aPlannedFailoverFailsNoCall() {
    try (RedisAccess redis = RedisAccess.connect(cluster.address())) {
      assertEquals(1, count(redis, keyOn(2)));
      cluster.awaitReplicated(2);
      cluster.promote(2);
      cluster.awaitReplicated(2);
      assertEquals(2, count(redis, keyOn(2)));
    }
  }

  @Tag("long")
  @ParameterizedTest(name = "killed: {0}")
  @ValueSource(booleans = {true, false})
  void runningAndNewServicesFollowAnElection(boolean killed) {
    try (LocalRedisCluster own = LocalRedisCluster.startNew();
        RedisAccess running =
            RedisAccess.connect(own.primary(0).address() + "?clientName=running");
        RedisAccess starting = RedisAccess.connect(own.address())) {
      assertEquals(1, count(running, keyOn(0)));
      own.awaitReplicated(0);
      own.failOverAfter(Duration.ofSeconds(5));
      if (killed) {
        own.primary(0).kill();
      } else {
        own.primary(0).pause();
      }
      assertEquals(2, Patiently.ask(() -> count(running, keyOn(0))));
      assertEquals(3, Patiently.ask(() -> count(starting, keyOn(0))));
      RedisCommands<String, String> neighbour = plain.at(own.primary(1));
      Patience.until(
          "replaced connections are closed",
          () ->
              neighbour.clientList().lines().filter(line -> line.contains("name=running")).count()
                  <= 2,
          neighbour::clientList);
    }
  }
}
