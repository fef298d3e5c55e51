// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.id.SnowflakeIds;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The holders of leases share a pool of one connection with an application that exhausts it. */
final class LeasesInBusyPoolTest {
  private static final Duration LEASE = Duration.ofSeconds(3);

  private final JdbcDataSource database = TestDatabases.h2();
  private final HikariDataSource pool = TestDatabases.pool(database.getURL(), 1);
  private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());

  LeasesInBusyPoolTest() {
    JdbcSchema.of(pool).create();
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
  }

  @AfterEach
  void close() {
    bowline.close();
    pool.close();
  }

  private int countWaiters() {
    return pool.getHikariPoolMXBean().getThreadsAwaitingConnection();
  }

  @Test
  void aRelaySendsThoughEachWaitForAConnectionOutlastsItsLease() throws Exception {
    OutboxRelay relay =
        OutboxRelay.of(JdbcOutbox.in(pool, "shop"), bowline.producer("shop"))
            .lease(Duration.ofSeconds(2))
            .start();
    Patience.until("it has its lanes", () -> relay.lanes() > 0);
    JdbcOutbox pastThePool = JdbcOutbox.in(database, "shop");
    AtomicBoolean isOver = new AtomicBoolean();
    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int caller = 0; caller < 100; caller++) {
          var _ = callers.submit(() -> callUntil(isOver));
        }
        Patience.until("the callers and the relay wait", () -> countWaiters() > 101);
        pastThePool.inTransaction(
            connection -> pastThePool.append(connection, Message.to("orders").text("order")));
        Patience.until("it is sent", () -> pastThePool.pending().rows() == 0, relay::health);
      } finally {
        isOver.set(true);
      }
    }
  }

  private boolean callUntil(AtomicBoolean isOver) throws SQLException {
    while (!isOver.get()) {
      try (var _ = pool.getConnection()) {
        var _ = Patience.holdsWithin(Duration.ofMillis(20), isOver::get);
      }
    }
    return true;
  }

  /** Its few threads make many requests, none of which keeps the connection afterwards. */
  private void assertRequestsConnectionsAhead() throws SQLException {
    try (var _ = pool.getConnection()) {
      Patience.until("connections are requested ahead", () -> countWaiters() > 5);
      // This list has no virtual threads, which could be starved while they wait at the pool.
      assertTrue(
          Thread.getAllStackTraces().keySet().stream()
              .anyMatch(thread -> thread.getName().equals("bowline-prefetch")));
    }
    IntSupplier borrowed = pool.getHikariPoolMXBean()::getActiveConnections;
    Patience.until("the pool is idle", () -> countWaiters() + borrowed.getAsInt() == 0);
  }

  @Test
  void aLockIsRenewedWithConnectionsThatWereRequestedAhead() throws Exception {
    try (KeyLock locks = LeasedLocks.in(JdbcLockLeases.in(pool, "balances"), LEASE)) {
      assertEquals("anna", locks.take("anna", Duration.ZERO).orElseThrow().name());
      assertRequestsConnectionsAhead();
    }
  }

  @Test
  void soIsAWorkerId() throws SQLException {
    try (var _ =
        SnowflakeIds.leased(JdbcWorkerLeases.in(pool, "shop"))
            .prefix("shop-")
            .lease(LEASE)
            .open()) {
      assertRequestsConnectionsAhead();
    }
  }

  @Test
  void soAreTheKeysOfARetryStore() throws SQLException {
    bowline
        .consumer("orders", "billing")
        .retryStore(JdbcRetryStore.in(pool), Duration.ofSeconds(1))
        .start(_ -> {});
    assertRequestsConnectionsAhead();
  }

  @Test
  void soAreTheClaimsOfADedupeStore() throws SQLException {
    AtomicBoolean isRunning = new AtomicBoolean();
    CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
    bowline
        .consumer("orders", "billing")
        .dedupe(JdbcDedupeStore.in(pool).lease(LEASE))
        .start(_ -> {
          isRunning.set(true);
          mayEnd.join();
        });
    try {
      bowline.producer("shop").open().send(Message.to("orders").text("order")).join();
      Patience.until("the order is claimed", isRunning::get);
      assertRequestsConnectionsAhead();
    } finally {
      mayEnd.complete(true);
    }
  }
}
