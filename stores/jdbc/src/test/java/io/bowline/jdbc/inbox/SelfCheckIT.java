// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.repair.MessageDismissals;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A service finds its own lost messages. */
@ParameterizedClass
@EnumSource(TestDatabases.class)
final class SelfCheckIT {
  private static final Duration OFTEN = Duration.ofMillis(200);

  private final TestDatabases kind;
  private final DataSource database;
  private final InMemoryBroker broker = InMemoryBroker.named("check-" + UUID.randomUUID());
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final Bowline sender = closeLater(Bowline.connect(broker.address()));

  SelfCheckIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    database = createDatabase();
    sender.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private HikariDataSource createDatabase() throws SQLException {
    HikariDataSource pool = closeLater(new HikariDataSource());
    pool.setDataSource(kind.empty());
    pool.setMinimumIdle(1);
    JdbcSchema.of(pool).create();
    return pool;
  }

  private record Replica(MeterRegistry meters, ReliableConsumer consumer) {
    /** NaN if there is no such gauge. */
    double gauge(String name) {
      Gauge gauge = meters.find("bowline.consumer." + name).gauge();
      return gauge == null ? Double.NaN : gauge.value();
    }

    void awaitMissing(int count) {
      Patience.until(
          count + " are missing", () -> gauge("missing") == count, () -> gauge("missing"));
    }
  }

  private Replica startReplica(UnaryOperator<JdbcInboxBuilder> settings) {
    MeterRegistry meters = new SimpleMeterRegistry();
    JdbcInbox inbox =
        closeLater(settings.apply(JdbcInbox.in(database, "billing").reconcileEvery(OFTEN)).open());
    ReliableConsumer consumer =
        closeLater(Bowline.at(broker.address()).metrics(meters).connect())
            .consumer("orders", "billing")
            .gapStore(JdbcGapStore.in(database))
            .start(inbox.handler((_, _) -> {}));
    Patience.until("the group is recorded", () -> count(database, "bowline_inbox_group") == 1);
    return new Replica(meters, consumer);
  }

  private static long count(DataSource in, String rows) {
    return new JdbcTransactionRunner(in)
        .run("Counting", t -> t.queryLong("select count(*) from " + rows));
  }

  /** Sends in a run of its own, whose end no later message reveals. */
  private void send(DataSource from, List<String> ids) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(from, "shop");
    outbox.inTransaction(
        c -> outbox.append(c, ids.stream().map(id -> Message.to("orders").id(id)).toList()));
    OutboxRelay relay = OutboxRelay.of(outbox, sender.producer("trade")).start();
    Patience.until("all are sent", () -> count(from, "bowline_outbox") == 0);
    relay.close();
  }

  private void sendAndLose(DataSource from, Replica replica, List<String> ids) throws Exception {
    send(from, List.of("first"));
    Patience.until("the first is applied", () -> count(database, "bowline_inbox") == 1);
    replica.consumer.close();
    send(from, ids);
    assertEquals(
        ids.size(), broker.lose("orders", message -> !message.messageId().equals("first")));
  }

  private void awaitTwoFurtherRuns() {
    for (int run = 0; run < 2; run++) {
      long last =
          new JdbcTransactionRunner(database)
              .run("Reading", t -> t.queryLong("select max(checked_at) from bowline_inbox_group"));
      Patience.until(
          "a run completes",
          () -> count(database, "bowline_inbox_group where checked_at > " + last) == 1);
    }
  }

  @Test
  void eachReplicaShowsTheLastMessagesOfAnEndedRunUntilTheyTakeEffect() throws Exception {
    sendAndLose(database, startReplica(same -> same), List.of("a", "b"));

    List<Replica> replicas = List.of(startReplica(same -> same), startReplica(same -> same));
    replicas.forEach(one -> one.awaitMissing(2));
    assertEquals(1, broker.stored("orders").size(), "nothing is resent");

    sender.producer("operator").open().send(Message.to("orders").id("a")).join();
    replicas.forEach(one -> one.awaitMissing(1));
  }

  @Test
  void aLossOutlastsItsKeptMessageUntilItIsDismissed() throws Exception {
    sendAndLose(database, startReplica(same -> same), List.of("a", "b"));
    Replica replica = startReplica(same -> same);
    replica.awaitMissing(2);

    new JdbcTransactionRunner(database)
        .run("Purging", t -> t.update("delete from bowline_outbox_sent where message_id = 'a'"));
    awaitTwoFurtherRuns();
    replica.awaitMissing(2);

    MessageDismissals dismissals = new MessageDismissals(database, "orders", "billing");
    assertEquals(List.of("a", "b"), dismissals.findLostIds());
    dismissals.dismissMessages(List.of("a", "b"));
    replica.awaitMissing(0);
  }

  @Test
  void aRepairIsSeenAfterTheOutboxHasPurgedEverything() throws Exception {
    sendAndLose(database, startReplica(same -> same), List.of("a", "b"));
    Replica replica = startReplica(same -> same);
    replica.awaitMissing(2);
    new JdbcTransactionRunner(database)
        .run("Purging", t -> t.update("delete from bowline_outbox_sent"));

    sender.producer("operator").open().send(Message.to("orders").id("a")).join();

    replica.awaitMissing(1);
  }

  @Test
  void aBacklogIsCheckedAgainAndIsMissingOnceItIsLost() throws Exception {
    Replica replica = startReplica(same -> same);
    send(database, List.of("first"));
    Patience.until("the first is applied", () -> count(database, "bowline_inbox") == 1);
    replica.consumer.close();
    send(database, List.of("waiting"));
    JdbcInbox inbox = closeLater(JdbcInbox.in(database, "billing").reconcileEvery(OFTEN).open());
    MeterRegistry meters = new SimpleMeterRegistry();
    ReliableConsumer stuck =
        closeLater(Bowline.at(broker.address()).metrics(meters).connect())
            .consumer("orders", "billing")
            .gapStore(JdbcGapStore.in(database))
            .start(
                inbox.handler((_, _) -> {
                  throw new Postponed("the tax service is away");
                }));
    Patience.until(
        "it is noted",
        () -> count(database, "bowline_inbox_unsettled where verdict = 'ON_ITS_WAY'") == 1);
    new Replica(meters, stuck).awaitMissing(0);
    stuck.close();

    broker.lose("orders", message -> message.messageId().equals("waiting"));

    startReplica(same -> same).awaitMissing(1);
  }

  @Test
  void onlyANamedSenderGivesAGaugeAndItsOutageTouchesNoMessage() throws Exception {
    HikariDataSource trade = createDatabase();
    Replica unaware = startReplica(same -> same);
    awaitTwoFurtherRuns();
    assertEquals(Double.NaN, unaware.gauge("missing"));
    sendAndLose(trade, unaware, List.of("a"));

    Replica replica = startReplica(inbox -> inbox.reconcileWith(trade));
    replica.awaitMissing(1);

    trade.close();
    Patience.until("the check is late", () -> replica.gauge("reconciled.age") > 2);
    sender.producer("operator").open().send(Message.to("orders").id("later")).join();
    Patience.until("it is applied", () -> count(database, "bowline_inbox") == 2);
    assertEquals(1, replica.gauge("missing"));
  }

  @Test
  void moreLossesThanAreStoredAreAllCounted() throws Exception {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "the limit is the same for all databases");
    sendAndLose(
        database,
        startReplica(same -> same),
        IntStream.range(0, 20_100).mapToObj(at -> "m" + at).toList());

    Replica replica = startReplica(same -> same);
    replica.awaitMissing(20_100);
    awaitTwoFurtherRuns();

    assertEquals(20_100, replica.gauge("missing"));
    assertEquals(20_000, count(database, "bowline_inbox_unsettled"));
  }
}
