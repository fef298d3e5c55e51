// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.redis.PlainRedis.count;
import static io.bowline.redis.PlainRedis.port;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.attempt.AttemptKey;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.gap.GapStore;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerRange;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.LocalRedis;
import io.bowline.testkit.tls.TestCertificates;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.KillArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.event.command.CommandStartedEvent;
import io.lettuce.core.protocol.CommandType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections are few, can be replaced, and hold nothing when their process vanishes. */
final class RedisConnectionsIT {
  private static final Duration LEASE = Duration.ofMillis(200);

  @AutoClose private final BrokerServer server = LocalRedis.startNew();
  @AutoClose private final PlainRedis plain = new PlainRedis();
  private final BrokerServer.Proxied proxied = server.proxied().orElseThrow();

  /** The calls of an instance to all stores. Each is true once nobody else is in its way. */
  private static List<BooleanSupplier> calls(
      RedisAccess redis, String name, String owner, long time) {
    RedisDedupeStore dedupe = RedisDedupeStore.in(redis).lease(LEASE);
    RedisLockLeases locks = RedisLockLeases.in(redis, name);
    RedisWorkerLeases workers = RedisWorkerLeases.in(redis, name);
    RedisGapStore gaps = RedisGapStore.in(redis);
    LeaseTerms terms = new LeaseTerms(LEASE, Duration.ZERO, time, time + 1);
    return List.of(
        () -> {
          if (dedupe.claim(new DedupeKey(name, "billing", "m")) instanceof Answer.Mine mine) {
            dedupe.extend(List.of(mine.claim()));
            dedupe.release(mine.claim());
            return true;
          }
          return false;
        },
        () -> locks.take("k", owner, LEASE).filter(held -> locks.renew(held, LEASE)).isPresent(),
        () ->
            workers
                .take(new WorkerRange(0, 0), owner, terms)
                .filter(held -> workers.renew(held, terms))
                .isPresent(),
        () -> gaps.save(gaps.claim(new GapStore.GroupLane(name, "billing", 0)), List.of()),
        () ->
            RedisAttemptStore.in(redis)
                    .begin(List.of(new AttemptKey(name, "billing", "m")))
                    .getFirst()
                > 0,
        () ->
            RedisKeySequences.in(redis)
                    .next(name, List.of(new SequenceKey("t", "k")), LEASE)
                    .getFirst()
                > 0,
        () -> RedisIdBlocks.in(redis, name).reserve(1).first() > 0);
  }

  private static void useAllStores(RedisAccess redis, String name) {
    calls(redis, name, "first", 1).forEach(call -> assertTrue(call.getAsBoolean()));
  }

  @Test
  void anInstanceThatIsCutOffAfterAnyCommandHoldsNothingBeyondItsLease() {
    AtomicInteger left = new AtomicInteger();
    try (RedisClient client = RedisClient.create(proxied.address());
        RedisAccess healthy = RedisAccess.connect(server.address())) {
      client.addListener(
          new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
              if (event.getCommand().getType() == CommandType.EVALSHA
                  && left.getAndDecrement() == 0) {
                proxied.proxy().freezePresent();
                Thread.currentThread().interrupt(); // saves the wait for the answer
              }
            }
          });
      int commands = 0;
      do {
        String name = "cut-after-" + ++commands;
        left.set(commands);
        try (RedisAccess lost = RedisAccess.of(client)) {
          try {
            useAllStores(lost, name);
            proxied.proxy().freezePresent();
          } catch (RedisStoreException cut) {
            assertTrue(Thread.interrupted(), cut::toString);
          }
          calls(healthy, name, "second", 10)
              .forEach(call -> Patience.until(name + " is free", call));
        }
      } while (left.get() < 0);
      assertEquals(13, commands);
    }
  }

  @Test
  void theStoresOfFiftyConsumersShareOneConnection() {
    try (RedisAccess redis = RedisAccess.connect(proxied.address())) {
      IntStream.range(0, 50).forEach(i -> useAllStores(redis, "consumer-" + i));
      assertEquals(1, proxied.proxy().connections());
    }
  }

  @Test
  void theApplicationsClientAndConnectionStayAsTheyWere() {
    try (RedisClient client = RedisClient.create(proxied.address())) {
      ClientOptions options = client.getOptions();
      RedisCommands<String, String> own = client.connect().sync();
      own.select(3);
      own.multi();
      own.dbsize();
      try (RedisAccess redis = RedisAccess.of(client)) {
        useAllStores(redis, "guest");
      }
      proxied.proxy().awaitOpenAtMost(1, Patience.limit());
      assertEquals(List.of(0L), own.exec().stream().toList());
      assertSame(options, client.getOptions());
    }
  }

  @Test
  void aSilentConnectionIsReplacedAlsoIfTheClientTimesOutFirst() {
    try (RedisClient client = RedisClient.create(proxied.address());
        RedisAccess redis = RedisAccess.of(client)) {
      client.setOptions(
          ClientOptions.builder()
              .timeoutOptions(TimeoutOptions.enabled(Duration.ofSeconds(1)))
              .build());
      long before = Patiently.ask(() -> count(redis, "k"));
      proxied.proxy().freezePresent();
      assertTrue(Patiently.ask(() -> count(redis, "k")) > before);
    }
  }

  @Test
  @SuppressWarnings("deprecation") // the provider that all supported versions of Lettuce have
  void aNewConnectionUsesTheCurrentPasswordAndCertificates(@TempDir Path folder)
      throws IOException {
    TestCertificates certificates = TestCertificates.get();
    int port = FreePorts.take(1).getFirst();
    RedisCommands<String, String> operator = plain.at(server);
    operator.configSet(secrets(certificates.untrusted(), "first"));
    operator.configSet(Map.of("tls-auth-clients", "no", "tls-port", "" + port));
    Path trusted = Files.copy(certificates.otherTrustStore(), folder.resolve("trust.p12"));
    AtomicReference<String> password = new AtomicReference<>("first");
    RedisURI uri = RedisURI.create("rediss://127.0.0.1:" + port);
    uri.setCredentialsProvider(
        RedisCredentialsProvider.from(() -> RedisCredentials.just("default", password.get())));
    try (RedisClient client = RedisClient.create();
        RedisAccess redis = RedisAccess.of(client, uri)) {
      SslOptions tls =
          SslOptions.builder().truststore(trusted.toFile(), certificates.password()).build();
      client.setOptions(ClientOptions.builder().sslOptions(tls).autoReconnect(false).build());
      assertEquals(1, count(redis, "k"));

      operator.configSet(secrets(certificates.server(), "second"));
      assertEquals(1, operator.clientKill(KillArgs.Builder.typeNormal()));
      assertThrows(RedisStoreException.class, () -> count(redis, "k"));
      Files.write(trusted, Files.readAllBytes(certificates.trustStore()));
      password.set("second");
      assertEquals(2, Patiently.ask(() -> count(redis, "k")));
    }
  }

  private static Map<String, String> secrets(TestCertificates.Identity identity, String password) {
    return Map.of(
        "tls-cert-file",
        identity.certificate().toString(),
        "tls-key-file",
        identity.key().toString(),
        "requirepass",
        password);
  }
}
