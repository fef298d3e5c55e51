// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.ReceiveEngine;
import io.bowline.consumer.engine.gap.GapProgressSaver;
import io.bowline.gap.ChainState;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore.Check;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.Warnings;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The tables of a gap store go back in time under a running consumer. */
@SuppressWarnings("NullAway.Init") // each test chooses its database first
final class LostCommitsIT {
  private static final List<String> TABLES = List.of("bowline_gap_lane", "bowline_gap_chain");

  private final String group = "billing-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(group);
  private final Bowline bowline = Bowline.connect(broker.address());
  private final Warnings saverWarnings = new Warnings(GapProgressSaver.class.getPackageName());
  private final Warnings engineWarnings = new Warnings(ReceiveEngine.class);
  private final AtomicBoolean dropsAnswerOfNextSave = new AtomicBoolean();
  private final List<String> statements = new CopyOnWriteArrayList<>();
  private DataSource database;
  private JdbcGapStore store;
  private ReliableConsumer consumer;
  private ReliableProducer producer;

  private void open(TestDatabases kind) throws SQLException {
    database = kind.empty();
    JdbcSchema.of(database).create();
    store = JdbcGapStore.in(database);
  }

  private void start(TestDatabases kind) throws SQLException {
    open(kind);
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups(group));
    producer = bowline.producer("shop").open();
    consumer =
        bowline
            .consumer("orders", group)
            .gapStore(JdbcGapStore.in(observed()))
            .start(message -> {
              if (message.text().equals("waits")) {
                throw new Postponed("planned");
              }
            });
  }

  /** Records statements, and can fail the commit of a save after it has succeeded. */
  private DataSource observed() {
    ClassLoader loader = getClass().getClassLoader();
    return (DataSource)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {DataSource.class},
            (_, getter, none) -> {
              Object real = getter.invoke(database, none);
              if (!(real instanceof Connection)) {
                return real;
              }
              AtomicBoolean saves = new AtomicBoolean();
              return Proxy.newProxyInstance(
                  loader,
                  new Class<?>[] {Connection.class},
                  (_, method, values) -> {
                    Object result;
                    try {
                      result = method.invoke(real, values);
                    } catch (InvocationTargetException failure) {
                      throw failure.getCause();
                    }
                    if (method.getName().equals("prepareStatement")) {
                      statements.add(values[0].toString());
                      saves.compareAndSet(false, values[0].toString().contains("lane_key in"));
                    } else if (method.getName().equals("commit")
                        && saves.get()
                        && dropsAnswerOfNextSave.getAndSet(false)) {
                      throw new SQLException("The connection broke", "08006");
                    }
                    return result;
                  });
            });
  }

  @AfterEach
  void close() {
    bowline.close();
    saverWarnings.close();
    engineWarnings.close();
  }

  private void send(String key, String text) {
    producer.send(Message.to("orders").key(key).text(text)).join();
  }

  /** Sends messages, and waits until the store has each of them. */
  private void process(int count) {
    for (int i = 0; i < count; i++) {
      long before = savedProgress();
      send("anna", "order");
      Patience.until("it is saved", () -> savedProgress() > before, consumer::health);
    }
  }

  private long savedProgress() {
    return store.read("orders", group).getOrDefault(0, List.of()).stream()
        .mapToLong(ConfirmedSave::progressOf)
        .sum();
  }

  private void awaitAcknowledged() {
    Patience.until(
        "all is acknowledged", () -> broker.unaccepted("orders", group) == 0, consumer::health);
  }

  private void run(List<String> sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      for (String one : sql) {
        statement.execute(one);
      }
      connection.commit();
    }
  }

  private void backUp() throws SQLException {
    run(TABLES.stream().map("create table %1$s_backup as select * from %1$s"::formatted).toList());
  }

  private void restore() throws SQLException {
    run(
        List.of(
            "delete from bowline_gap_chain",
            "delete from bowline_gap_lane",
            "insert into bowline_gap_lane select * from bowline_gap_lane_backup",
            "insert into bowline_gap_chain select * from bowline_gap_chain_backup"));
  }

  private List<Long> missingNumbers() {
    return store.gaps("orders", group).stream()
        .flatMap(gap -> LongStream.rangeClosed(gap.from(), gap.to()).boxed())
        .sorted()
        .toList();
  }

  private long warningsOfLostCommits() {
    return saverWarnings.count("group " + group + " of orders has lost commits");
  }

  @ParameterizedTest
  @EnumSource
  void messagesWhoseCommitsAreLostAreReportedAsMissing(TestDatabases kind) throws SQLException {
    start(kind);
    process(3);
    backUp();
    process(4);
    awaitAcknowledged();
    restore();

    send("anna", "order");
    awaitAcknowledged();

    assertEquals(List.of(4L, 5L, 6L, 7L), missingNumbers());
    Patience.until(
        "they are reported",
        () -> consumer.gaps().stream().anyMatch(gap -> gap.state() == Gap.State.GAP));
    process(2);
    assertEquals(1, warningsOfLostCommits());
    assertEquals(0, engineWarnings.count(group));
  }

  @Test
  void aLossIsNoticedBehindAMessageThatWaits() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    send("ben", "waits");
    process(1);
    backUp();
    process(2);
    restore();

    send("anna", "order");

    Patience.until("it is noticed", () -> warningsOfLostCommits() == 1);
  }

  @Test
  void aProducerThatStartedInTheLostPeriodIsCheckedFromItsFirstMessage() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    backUp();
    producer = bowline.producer("other-shop").open();
    send("anna", "order");
    send("anna", "order");
    awaitAcknowledged();
    restore();

    send("anna", "order");
    awaitAcknowledged();

    assertEquals(1, warningsOfLostCommits());
  }

  @Test
  void aLostClaimIsNotBlamedOnAnotherMember() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    awaitAcknowledged();
    backUp();
    broker.expireMembers("orders", group);
    process(2);
    awaitAcknowledged();
    restore();
    long earlierWarnings = engineWarnings.count(group);

    send("anna", "order");
    awaitAcknowledged();

    assertEquals(List.of(4L, 5L), missingNumbers());
    assertEquals(1, warningsOfLostCommits());
    assertEquals(earlierWarnings, engineWarnings.count(group));
  }

  @Test
  void emptiedTablesAreNoLoss() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    awaitAcknowledged();
    run(List.of("delete from bowline_gap_chain", "delete from bowline_gap_lane"));

    send("anna", "order");
    awaitAcknowledged();
    process(2);

    assertEquals(List.of(), missingNumbers());
    assertEquals(0, warningsOfLostCommits());
  }

  @Test
  void aCommitWithoutAnAnswerIsNoLoss() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    awaitAcknowledged();

    dropsAnswerOfNextSave.set(true);
    process(3);
    awaitAcknowledged();

    assertTrue(saverWarnings.contain("group " + group + " of orders cannot be saved"));
    assertEquals(List.of(), missingNumbers());
    assertEquals(0, warningsOfLostCommits());
  }

  @Test
  void aDismissedGapIsNoLoss() throws SQLException {
    start(TestDatabases.H2);
    process(3);
    consumer.close();
    send("anna", "lost");
    broker.lose("orders", message -> message.body().length == "lost".length());
    consumer = bowline.consumer("orders", group).gapStore(store).start(_ -> {});
    process(2);
    Patience.until(
        "it is reported",
        () -> consumer.gaps().stream().anyMatch(gap -> gap.state() == Gap.State.GAP));

    assertEquals(
        Dismissal.DISMISSED, consumer.dismiss(consumer.gaps().getFirst(), "a test").join());
    process(2);
    awaitAcknowledged();

    assertEquals(List.of(), missingNumbers());
    assertEquals(0, warningsOfLostCommits());
  }

  /** A proxy may send the reads before a transaction's first lock to a replica that is behind. */
  @Test
  void verifyingTakesOneStatementAfterTheLockHoweverManyLanesAreSaved() throws SQLException {
    open(TestDatabases.H2);
    JdbcGapStore counted = JdbcGapStore.in(observed());
    ChainState.Extent extent = new ChainState.Extent(1, 5, true);
    ChainState chain =
        new ChainState(
            "shop", 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
    List<Change> changes =
        IntStream.range(0, 600)
            .mapToObj(lane -> counted.claim(new GroupLane("orders", group, lane)))
            .map(claim -> new Change(claim, List.of(chain)))
            .toList();

    statements.clear();
    counted.saveAll(changes);
    int unverified = statements.size();
    statements.clear();
    ConfirmedSave earlier = new ConfirmedSave(changes.get(599).claim(), chain);
    counted.verifyAndSaveAll(new Check(earlier, true), changes);

    assertEquals(unverified + 1, statements.size());
    assertTrue(statements.getFirst().endsWith("for update"), statements.getFirst());
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void namingTheServerTakesNoStatement(TestDatabases kind) throws SQLException {
    open(kind);
    JdbcGapStore counted = JdbcGapStore.in(observed());
    List<Change> changes =
        List.of(new Change(counted.claim(new GroupLane("orders", group, 0)), List.of()));
    statements.clear();

    assertNotNull(counted.verifyAndSaveAll(new Check(null, true), changes).server());

    assertEquals(1, statements.size(), statements::toString);
  }
}
