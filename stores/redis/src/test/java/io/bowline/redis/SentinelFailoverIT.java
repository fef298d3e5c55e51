// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.redis.PlainRedis.count;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRedisSentinels;
import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The primary that sentinels name is followed, whatever becomes of the old one. */
final class SentinelFailoverIT {
  private static final String KEY = "count";

  @AutoClose private final LocalRedisSentinels servers = LocalRedisSentinels.startNew();
  @AutoClose private final PlainRedis plain = new PlainRedis();

  /** Lets the primary confirm writes after a failover, as if the sentinels could not reach it. */
  private void forbidDemotion() {
    plain
        .at(servers.primary())
        .aclSetuser(
            "default",
            AclSetuserArgs.Builder.removeCommand(CommandType.SLAVEOF)
                .removeCommand(CommandType.REPLICAOF));
  }

  private void awaitWritesAtTheNewPrimary(RedisAccess redis, String key) {
    RedisCommands<String, String> primary = plain.at(servers.primary());
    Patience.until(
        "writes reach the new primary", () -> count(redis, key) > 0 && primary.exists(key) == 1);
  }

  @Test
  void aReplacedPrimaryIsLeftAlthoughItStillConfirmsWrites() {
    try (RedisClient client = RedisClient.create();
        RedisAccess byClient = RedisAccess.of(client, RedisURI.create(servers.address()));
        RedisAccess byAddress = RedisAccess.connect(servers.address())) {
      for (BrokerServer sentinel : servers.sentinels()) {
        RedisCommands<String, String> direct = plain.at(sentinel);
        Patience.until(
            "both listen",
            () ->
                count(byClient, KEY) < count(byAddress, KEY)
                    && direct.clientList().lines().filter(line -> line.contains(" sub=1 ")).count()
                        == 2);
      }
      assertEquals(count(byClient, KEY) + 1, count(byAddress, KEY));
      forbidDemotion();
      servers.promote();
      awaitWritesAtTheNewPrimary(byAddress, "by address");
      awaitWritesAtTheNewPrimary(byClient, "by client");
      assertEquals("master", plain.at(servers.replica()).role().getFirst());
    }
  }

  @Test
  @Tag("long")
  void aFailoverIsNoticedAfterTheSubscriptionWasSilentlyDropped() {
    BrokerServer.Proxied sentinel = servers.sentinels().getFirst().proxied().orElseThrow();
    RedisCommands<String, String> direct = plain.at(servers.sentinels().getFirst());
    try (RedisAccess redis = RedisAccess.connect(sentinel.address())) {
      Patience.until(
          "it listens", () -> count(redis, KEY) > 0 && direct.clientList().contains(" sub=1 "));
      assertEquals(count(redis, KEY) + 1, count(redis, KEY));
      sentinel.proxy().freezePresent();
      forbidDemotion();
      servers.promote();
      awaitWritesAtTheNewPrimary(redis, "later");
    }
  }

  @Tag("long")
  @ParameterizedTest(name = "killed: {0}")
  @ValueSource(booleans = {true, false})
  void theLossOfAHostWithThePrimaryAndTheFirstSentinelIsSurvived(boolean killed) {
    try (RedisAccess redis = RedisAccess.connect(servers.address())) {
      assertEquals(1, count(redis, KEY));
      servers.awaitReplicated();
      servers.failOverAfter(Duration.ofSeconds(3));
      List.of(servers.sentinels().getFirst(), servers.primary())
          .forEach(killed ? BrokerServer::kill : BrokerServer::pause);
      assertEquals(2, Patiently.ask(() -> count(redis, KEY)));
    }
  }
}
