// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.jdbc.retry.RetryFixture;
import io.bowline.lock.LockLease;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalPostgresReplica;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** PostgreSQL's primary dies under a running service, and its replica is promoted. */
final class PromotionIT {
  private static final int MESSAGES = 40;

  private final String name = "promoted-" + UUID.randomUUID();
  private final BrokerServer primary = LocalPostgres.startNew();
  private final InboxFixture tables = new InboxFixture(TestDatabases.source(primary));
  private final LocalPostgresReplica replica = LocalPostgresReplica.startNew(primary);
  private final HikariDataSource pool = TestDatabases.pool(bothServers(), 8);
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final Bowline bowline = Bowline.connect(broker.address());
  private final JdbcOutbox outbox = JdbcOutbox.in(pool, name).keySequences(name);
  private final JdbcInbox inbox = JdbcInbox.in(pool, name).open();
  private final Set<String> failedOnce = ConcurrentHashMap.newKeySet();

  PromotionIT() throws SQLException {}

  private String bothServers() {
    return "jdbc:postgresql://%s,%s/postgres?user=postgres&targetServerType=primary&hostRecheckSeconds=1"
        .formatted(hostOf(primary), hostOf(replica.server()));
  }

  private static String hostOf(BrokerServer server) {
    return URI.create(server.address().substring("jdbc:".length())).getAuthority();
  }

  @AfterEach
  void close() {
    try (primary;
        replica;
        pool;
        inbox) {
      bowline.close();
    }
  }

  /** The replica knows nothing of the leases, claims and numbers that the service has in memory. */
  @Test
  void allStoresContinueOnAReplicaThatLagged() throws Exception {
    RetryFixture member = new RetryFixture(pool, name);
    createEffects();
    replica.replication().freeze();
    ReliableConsumer consumer = startService();
    append("before");
    awaitEffects(consumer, ids("before"));
    member.append(RetryFixture.messages("forgotten", RetryFixture.PARKED, "1"));
    long version = member.queues.claim(0).version();
    JdbcLockLeases locks = JdbcLockLeases.in(pool, name);
    LockLease forgotten = locks.take("user-7", "one", RetryFixture.HOUR).orElseThrow();

    failOver();

    append("after");
    awaitEffects(consumer, ids("after"));
    new AllStores(pool).useAll();
    assertFalse(locks.renew(forgotten, RetryFixture.HOUR));
    assertTrue(
        locks.take("user-7", "other", RetryFixture.HOUR).orElseThrow().token() > forgotten.token());
    member.append(RetryFixture.messages("new", RetryFixture.PARKED, "2"));
    assertEquals(
        List.of(Set.of("new")),
        member.queues.entered(Map.of(0, version)).values().stream()
            .map(RetryQueues.LaneKeys::keys)
            .toList(),
        "a member that misses a stored key lets its later messages overtake");
  }

  @Test
  @Tag("long")
  void withASynchronousReplicaEachMessageTakesEffectOnce() throws Exception {
    tables.sql("alter system set synchronous_standby_names = '*'");
    tables.sql("select pg_reload_conf()");
    Patience.until(
        "it is synchronous",
        TestDatabases.holds(() ->
            tables.count("select count(*) from pg_stat_replication where sync_state = 'sync'")
                == 1));
    createEffects();
    ReliableConsumer consumer = startService();
    append("before");
    Patience.until("the consumer is at work", () -> !failedOnce.isEmpty());

    failOver();

    append("after");
    awaitEffects(consumer, Stream.concat(ids("after").stream(), ids("before").stream()).toList());
  }

  /** Returns when the replica has the table, and so everything before it. */
  private void createEffects() throws SQLException {
    tables.sql("create table effects (id text)");
    try (Connection watch = TestDatabases.source(replica.server()).getConnection()) {
      Patience.until(
          "it is replicated",
          TestDatabases.holds(() ->
              TestDatabases.queryBoolean(
                  watch, "select count(*) > 0 from pg_class where relname = 'effects'")));
    }
  }

  private ReliableConsumer startService() {
    bowline.admin().ensure(TopicSpec.of("orders").lanes(2).groups(name));
    OutboxRelay.of(outbox, bowline.producer(name)).start();
    return bowline
        .consumer("orders", name)
        .gapStore(JdbcGapStore.in(pool))
        .retry(Retry.forever().backoff(Duration.ofSeconds(2), Duration.ofSeconds(2)))
        .retryStore(JdbcRetryStore.in(pool), Duration.ofSeconds(1))
        .start(inbox.handler(this::apply));
  }

  /** Some messages fail once, and so pass through the retry store. */
  private void apply(Received message, Connection connection) throws SQLException {
    new Transaction(connection, Dialects.POSTGRESQL)
        .update("insert into effects values (?)", message.id());
    if (message.id().endsWith("0") && failedOnce.add(message.id())) {
      throw new IllegalStateException("a test");
    }
  }

  private void failOver() {
    primary.kill();
    replica.replication().cutAll();
    replica.promote();
  }

  private static List<String> ids(String phase) {
    return IntStream.range(0, MESSAGES).mapToObj(n -> phase + n).sorted().toList();
  }

  /** The pool may still hand out connections to the dead server, on which nothing is committed. */
  private void append(String phase) {
    List<Message> messages =
        IntStream.range(0, MESSAGES)
            .mapToObj(n -> Message.to("orders").key("user-" + n % 7).id(phase + n))
            .toList();
    AtomicReference<Exception> last = new AtomicReference<>();
    Patience.until(
        "they are appended",
        () -> {
          try {
            return !outbox
                .inTransaction(connection -> outbox.append(connection, messages))
                .isEmpty();
          } catch (Exception notYet) {
            last.set(notYet);
            return false;
          }
        },
        last::toString);
  }

  private void awaitEffects(ReliableConsumer consumer, List<String> expected) {
    JdbcTransactionRunner database = new JdbcTransactionRunner(pool);
    Supplier<List<String>> effects =
        () ->
            database.run(
                "A test", t -> t.queryList("select id from effects", row -> row.getString(1)));
    Patience.until(
        "all are handled and acknowledged",
        () ->
            effects.get().containsAll(expected)
                && outbox.pending().rows() == 0
                && broker.unaccepted("orders", name) == 0,
        () -> effects.get() + " " + outbox.pending() + " " + consumer.health());
    assertEquals(expected, effects.get().stream().sorted().toList());
  }
}
