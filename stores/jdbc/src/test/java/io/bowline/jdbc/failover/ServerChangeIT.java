// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.VerifyingGapStore.Check;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalPostgresReplica;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URI;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** An inbox and a gap store name their server, so that even a very short loss is noticed. */
final class ServerChangeIT {
  private static final GroupLane LANE = new GroupLane("orders", "billing", 0);
  private static final Check NAMING = new Check(null, true);

  /** The replica has the gap store's last save, and lacks only the commit of one handler. */
  @Test
  void anEffectThatAShortFailoverLosesIsRepeatedBeforeTheNextOfItsKey() {
    InMemoryBroker broker = InMemoryBroker.named("short-" + UUID.randomUUID());
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    try (BrokerServer primary = LocalPostgres.startNew();
        LocalPostgresReplica replica = LocalPostgresReplica.startNew(primary)) {
      DataSource database =
          new UrlDataSource(
              "jdbc:postgresql://%s,%s/postgres?user=postgres&targetServerType=primary&hostRecheckSeconds=0"
                  .formatted(hostOf(primary), hostOf(replica.server())));
      JdbcTemplate tables = new JdbcTemplate(database);
      JdbcSchema.of(database).create();
      tables.execute("create table invoices (id serial, name text)");
      CountDownLatch nextIsSent = new CountDownLatch(1);
      AtomicBoolean hasFailedOver = new AtomicBoolean();
      try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open();
          Bowline bowline = Bowline.at(broker.address()).metrics(meters).connect()) {
        bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
        ReliableConsumer consumer =
            bowline
                .consumer("orders", "billing")
                .gapStore(JdbcGapStore.in(database))
                .intercept(call -> {
                  boolean fails =
                      call.messages().getFirst().text().equals("lost")
                          && !hasFailedOver.getAndSet(true);
                  if (fails) {
                    nextIsSent.await();
                    awaitReplication(tables, replica);
                    replica.replication().freeze();
                  }
                  call.proceed();
                  if (fails) {
                    primary.kill();
                    replica.replication().cutAll();
                    replica.promote();
                  }
                })
                .start(
                    inbox.handler((message, connection) -> {
                      try (Statement insert = connection.createStatement()) {
                        insert.execute(
                            "insert into invoices (name) values ('" + message.text() + "')");
                      }
                    }));
        ReliableProducer producer = bowline.producer("shop").open();

        Runnable awaitAcknowledgements =
            () ->
                Patience.until(
                    "all is acknowledged",
                    () -> broker.unaccepted("orders", "billing") == 0,
                    consumer::health);

        producer.send(Message.to("orders").key("anna").text("before")).join();
        awaitAcknowledgements.run();
        for (String text : List.of("lost", "next")) {
          producer.send(Message.to("orders").key("anna").text(text)).join();
        }
        nextIsSent.countDown();
        awaitAcknowledgements.run();

        assertEquals(
            List.of("before", "lost", "next"),
            tables.queryForList("select name from invoices order by id", String.class));
        assertEquals(0, meters.get("bowline.consumer.commits.lost").counter().count());
      }
    }
  }

  private static String hostOf(BrokerServer server) {
    return URI.create(server.address().substring("jdbc:".length())).getAuthority();
  }

  private static void awaitReplication(JdbcTemplate primary, LocalPostgresReplica replica) {
    String written = primary.queryForObject("select pg_current_wal_lsn()", String.class);
    JdbcTemplate standby = new JdbcTemplate(TestDatabases.source(replica.server()));
    String hasAll = "select pg_last_wal_replay_lsn() >= '" + written + "'";
    Patience.until(
        "it is replicated",
        () -> Boolean.TRUE.equals(standby.queryForObject(hasAll, Boolean.class)));
  }

  /** A new {@code server_id} stands in for the replica, and a deletion for what that lacks. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void mariaDbIsAskedForTheUnacknowledgedCommitsAndOnlyALossRepeatsACall(boolean usesMysqlDriver) {
    try (BrokerServer server = LocalMariaDb.startNew()) {
      String address = server.address();
      DataSource database =
          new UrlDataSource(
              usesMysqlDriver
                  ? address
                      .replace("jdbc:mariadb:", "jdbc:mysql:")
                      .replace("sslMode=disable", "sslMode=DISABLED")
                  : address);
      JdbcSchema.of(database).create();
      JdbcTemplate tables = new JdbcTemplate(database);
      Runnable harmless = () -> tables.execute("set global server_id = @@server_id + 1");
      Runnable lossy =
          () -> {
            tables.execute("delete from bowline_inbox where message_id in ('first', 'second')");
            harmless.run();
          };
      List<String> once = List.of("first", "second", "third");

      for (int batchSize : List.of(1, 2)) {
        for (int sentAtOnce : List.of(batchSize, 3)) {
          assertEquals(new Run(once, 1), process(database, batchSize, sentAtOnce, harmless));
          tables.execute("delete from bowline_inbox");

          List<String> lost = once.subList(0, batchSize);
          assertEquals(
              new Run(Stream.concat(lost.stream(), once.stream()).toList(), 2),
              process(database, batchSize, sentAtOnce, lossy));
          tables.execute("delete from bowline_inbox");
        }
      }
    }
  }

  /** What the inbox has passed to its handler, and how often the first message was delivered. */
  private record Run(List<String> effects, int deliveries) {}

  /** Processes three messages of a key, and changes the server after the first commit. */
  private static Run process(DataSource database, int batchSize, int sentAtOnce, Runnable change) {
    InMemoryBroker broker = InMemoryBroker.named("change-" + UUID.randomUUID());
    String group = "billing-" + UUID.randomUUID();
    List<String> effects = new CopyOnWriteArrayList<>();
    AtomicInteger deliveries = new AtomicInteger();
    try (JdbcInbox inbox = JdbcInbox.in(database, group).open();
        Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups(group));
      ReliableProducer producer = bowline.producer("shop").open();
      Consumer<String> send =
          id -> producer.send(Message.to("orders").key("anna").id(id).text(id)).join();
      List<String> ids = List.of("first", "second", "third");
      ids.subList(0, sentAtOnce).forEach(send);
      BatchHandler handler =
          inbox.batchHandler((fresh, _) -> fresh.forEach(one -> effects.add(one.text())));
      ReliableConsumer consumer =
          bowline
              .consumer("orders", group)
              .gapStore(JdbcGapStore.in(database))
              .startBatches(
                  batchSize,
                  messages -> {
                    handler.handle(messages);
                    if (messages.getFirst().text().equals("first")
                        && deliveries.incrementAndGet() == 1) {
                      change.run();
                    }
                  });
      Runnable awaitAcknowledgements =
          () ->
              Patience.until(
                  "all is acknowledged",
                  () -> broker.unaccepted("orders", group) == 0,
                  consumer::health);
      awaitAcknowledgements.run();
      ids.subList(sentAtOnce, ids.size()).forEach(send);
      awaitAcknowledgements.run();
    }
    return new Run(effects, deliveries.get());
  }

  @Test
  void mariaDbIsNamedByItsServerId() {
    try (BrokerServer server = LocalMariaDb.startNew()) {
      DataSource database = TestDatabases.source(server);
      JdbcSchema.of(database).create();
      JdbcGapStore store = JdbcGapStore.in(database);
      List<Change> changes = List.of(new Change(store.claim(LANE), List.of()));
      String first = store.verifyAndSaveAll(NAMING, changes).server();

      new JdbcTemplate(database).execute("set global server_id = 77");

      assertNotEquals("77", first);
      assertEquals("77", store.verifyAndSaveAll(NAMING, changes).server());
    }
  }

  @Test
  void aLoginThatMayNotAskStillSavesAndOneWithoutItsTablesAsksAgain() {
    String name = "own_" + UUID.randomUUID().toString().replace('-', '_');
    BrokerServer server = TestDatabases.POSTGRESQL.server();
    new JdbcTemplate(TestDatabases.source(server)).execute("create database " + name);
    String address = server.address().replaceFirst("(//[^/]+/)[^?]*", "$1" + name);
    JdbcSchema.of(new UrlDataSource(address)).create();
    JdbcTemplate owner = new JdbcTemplate(new UrlDataSource(address));
    owner.execute("create role " + name);
    owner.execute("grant all on all tables in schema public to " + name);
    DataSource limited = new UrlDataSource(address + "&options=-c%20role%3D" + name);
    JdbcGapStore running = JdbcGapStore.in(limited);
    List<Change> changes = List.of(new Change(running.claim(LANE), List.of()));

    owner.execute("revoke all on bowline_gap_lane from " + name);
    assertThrows(JdbcStoreException.class, () -> running.verifyAndSaveAll(NAMING, changes));
    owner.execute("grant all on bowline_gap_lane to " + name);
    assertNotNull(running.verifyAndSaveAll(NAMING, changes).server());

    owner.execute("revoke execute on function pg_postmaster_start_time from public");
    assertNull(running.verifyAndSaveAll(NAMING, changes).server());
    assertEquals(List.of("first", "second", "third"), process(limited, 1, 1, () -> {}).effects);
  }
}
