// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalRedis;
import io.lettuce.core.RedisClient;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

final class RedisAccessIT {
  private static final LuaScript COUNT = LuaScript.of("return {redis.call('INCR', KEYS[1])}");

  @AutoClose private static BrokerServer server;
  private final String key = "test:" + UUID.randomUUID();

  @BeforeAll
  static void startRedis() {
    server = LocalRedis.startNew();
  }

  private List<Object> count(RedisAccess redis) {
    return redis.runScript("Counting", COUNT, List.of(key));
  }

  @Test
  void aScriptIsDoneOnceACall() {
    try (RedisAccess redis = RedisAccess.connect(server.address())) {
      assertEquals(List.of(1L), count(redis));
      assertEquals(List.of(2L), count(redis));
    }
  }

  @Test
  void aClientThatWasGivenStaysOpen() {
    RedisClient client = RedisClient.create(server.address());
    try {
      RedisAccess.of(client).close();
      RedisAccess redis = RedisAccess.of(client);
      assertEquals(List.of(1L), count(redis));
      redis.close();
      assertThrows(RedisStoreException.class, () -> count(redis));
    } finally {
      client.shutdown();
    }
  }

  @Test
  void aRedisThatIsKilledIsFoundAgain() {
    try (RedisAccess redis = RedisAccess.connect(server.address())) {
      assertEquals(List.of(1L), count(redis));
      server.kill();
      assertThrows(RedisStoreException.class, () -> count(redis));
      server.start();
      long last = countsAgain(redis);
      assertEquals(2, last, "what failed while it was away was not done later");
    }
  }

  private long countsAgain(RedisAccess redis) {
    return (Long) Patiently.ask(() -> count(redis)).getFirst();
  }

  @Test
  void aRedisThatWasNeverThereMayStillCome() {
    try (RedisAccess redis = RedisAccess.connect(server.address())) {
      server.kill();
      assertThrows(RedisStoreException.class, () -> count(redis));
      server.start();
      assertEquals(1, countsAgain(redis));
    }
  }

  @Test
  void aFrozenRedisFailsInTime() {
    try (RedisAccess redis = RedisAccess.connect(server.address())) {
      assertEquals(List.of(1L), count(redis));
      server.pause();
      try {
        RedisStoreException error = assertThrows(RedisStoreException.class, () -> count(redis));
        assertTrue(String.valueOf(error.getMessage()).startsWith("Counting in Redis failed"));
      } finally {
        server.resume();
      }
      assertTrue(countsAgain(redis) <= 3);
    }
  }

  private static int port(BrokerServer of) {
    return URI.create(of.address()).getPort();
  }

  /** As after a failover: the old primary still answers, and its address leads to the new one. */
  @Test
  void aServerThatBecameAReplicaIsLeftForTheOneThatHasItsAddress() {
    RedisClient aside = RedisClient.create(server.address());
    try (BrokerServer next = LocalRedis.startNew();
        FaultProxy proxy = FaultProxy.to("127.0.0.1", port(server));
        RedisAccess redis = RedisAccess.connect("redis://127.0.0.1:" + proxy.port())) {
      assertEquals(List.of(1L), count(redis));
      assertEquals("OK", aside.connect().sync().replicaof("127.0.0.1", port(next)));
      proxy.leadTo("127.0.0.1", port(next));
      assertTrue(countsAgain(redis) >= 1);
    } finally {
      assertEquals("OK", aside.connect().sync().replicaofNoOne());
      aside.shutdown();
    }
  }

  @Test
  void aConnectionThatHangsIsMadeAnew() {
    try (FaultProxy proxy = FaultProxy.to("127.0.0.1", port(server));
        RedisAccess redis = RedisAccess.connect("redis://127.0.0.1:" + proxy.port())) {
      assertEquals(List.of(1L), count(redis));
      proxy.freezePresent();
      assertThrows(RedisStoreException.class, () -> count(redis));
      assertEquals(2, countsAgain(redis));
    }
  }

  /** A server that accepts connections and never answers, and six callers. */
  @Test
  void allCallersWaitForOneAttemptToConnect() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        RedisAccess redis = RedisAccess.connect("redis://127.0.0.1:" + silent.getLocalPort())) {
      ExecutorService callers = Executors.newFixedThreadPool(6);
      List<Future<?>> calls = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        calls.add(callers.submit(() -> count(redis)));
      }
      for (Future<?> call : calls) {
        assertThrows(ExecutionException.class, call::get);
      }
      callers.shutdown();
      int attempts = 0;
      silent.setSoTimeout(1);
      try {
        while (true) {
          silent.accept().close();
          attempts++;
        }
      } catch (SocketTimeoutException _) {
        assertEquals(1, attempts);
      }
    }
  }

  @Test
  void aWrongAddressIsNotReportedWithItsPassword() {
    IllegalArgumentException error =
        assertThrows(
            IllegalArgumentException.class, () -> RedisAccess.connect("redis//:secret@host"));
    assertFalse(String.valueOf(error.getMessage()).contains("secret"));
    assertEquals(null, error.getCause());
  }
}
