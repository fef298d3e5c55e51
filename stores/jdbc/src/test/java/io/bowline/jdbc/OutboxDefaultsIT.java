// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.engine.outbox.KeptSinceRows;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.TransactionWork;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** An outbox with no setting keeps the order of each key, and its sent messages. */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"H2", "POSTGRESQL", "MARIADB"})
final class OutboxDefaultsIT {
  private static final String ALL = "select, insert, update, delete";

  private final String name = "defaults-" + UUID.randomUUID();
  private final Bowline bowline = Bowline.connect("memory://" + name);
  private final TestDatabases kind;
  private final DataSource database;
  private final JdbcOutbox outbox;

  OutboxDefaultsIT(TestDatabases kind) {
    this.kind = kind;
    database = kind == TestDatabases.H2 ? TestDatabases.h2() : kind.pooled();
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name);
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
  }

  @AfterEach
  void closeBroker() {
    bowline.close();
  }

  private <T> T run(TransactionWork<T> work) {
    return new JdbcTransactionRunner(database).run("A test", work);
  }

  private static Message order(String id) {
    return Message.to("orders").key("anna").id(id);
  }

  private static void commit(JdbcOutbox to, Message... messages) throws Exception {
    to.inTransaction(connection -> to.append(connection, List.of(messages)));
  }

  private List<String> waitingIds() {
    String select =
        "select message_id from bowline_outbox where outbox = ? and lane < 64 and key_number = 0"
            + " order by id";
    return run(t -> t.queryList(select, row -> row.getString(1), name));
  }

  private List<String> keptIds() {
    return outbox.sent().ids("orders", Instant.EPOCH, Instant.now().plusSeconds(3_600), 10_000);
  }

  private long keptSince() {
    return run(t -> new KeptSinceRows(t, name).read());
  }

  private void drain(JdbcOutbox store) {
    OutboxRelay relay = OutboxRelay.of(store, bowline.producer("shop")).start();
    try {
      Patience.until("the outbox is empty", () -> store.pending().rows() == 0);
    } finally {
      relay.close();
    }
  }

  @Test
  void inTransactionOrdersAKeyByItsCommitsAndGivesNoNumbers() throws Exception {
    outbox.inTransaction(connection -> {
      outbox.append(connection, List.of(order("late-1"), order("late-2")));
      commitOnAnotherThread(order("early"));
      return true;
    });

    assertEquals(List.of("early", "late-1", "late-2"), waitingIds());
  }

  private void commitOnAnotherThread(Message message) throws Exception {
    var task = new FutureTask<>(() -> outbox.inTransaction(other -> outbox.append(other, message)));
    new Thread(task).start();
    task.get();
  }

  @Test
  void anInboxOrdersAKeyByItsCommits() {
    try (JdbcInbox inbox = JdbcInbox.in(database, name).open()) {
      bowline.admin().ensure(TopicSpec.of("requests").groups(name));
      var consumer =
          bowline
              .consumer("requests", name)
              .start(
                  inbox.handler((_, connection) -> {
                    outbox.append(connection, order("late"));
                    commitOnAnotherThread(order("early"));
                  }));
      bowline.producer("web").open().send(Message.to("requests").text("1")).join();
      Patience.until("both are committed", () -> waitingIds().size() == 2);
      consumer.close();
    }

    assertEquals(List.of("early", "late"), waitingIds());
  }

  @Test
  void workThatEndsItsTransactionsItselfStoresWhatItCommits() throws Exception {
    outbox.inTransaction(connection -> {
      outbox.append(connection, order("committed"));
      connection.commit();
      assertEquals(List.of("committed"), waitingIds());
      outbox.append(connection, order("undone"));
      connection.rollback();
      return outbox.append(connection, order("last"));
    });

    assertEquals(List.of("committed", "last"), waitingIds());
  }

  @Test
  void aCallerWhoCommitsLocksTheKeyUnlessTheOrderIsOff() throws Exception {
    JdbcOutbox impatient = outbox.lockTimeout(Duration.ofSeconds(1));
    commit(outbox, order("first"));
    try (Connection open = database.getConnection()) {
      open.setAutoCommit(false);
      outbox.append(open, order("open"));

      assertThrows(SQLTimeoutException.class, () -> commit(impatient, order("blocked")));
      commit(impatient.withoutKeyOrder(), order("unordered"));
      open.commit();
    }

    assertEquals(List.of("first", "open", "unordered"), waitingIds());
  }

  @Test
  void sentMessagesAreKeptSinceTheLastRelayThatKeptNothing() throws Exception {
    commit(outbox, order("1"));
    drain(outbox);
    assertEquals(0, keptSince());

    commit(outbox, order("2"));
    drain(outbox.keepSent(Duration.ZERO));
    assertEquals(Long.MAX_VALUE, keptSince());

    long before = run(t -> t.queryNowMillis());
    outbox.beat("next", Duration.ofSeconds(30));
    outbox.giveBack(outbox.take("next", outbox.lanes(), Duration.ofSeconds(30)));
    outbox.leave("next");
    long since = keptSince();
    assertTrue(since >= before && since < Long.MAX_VALUE, () -> since + " against " + before);

    commit(outbox, order("3"));
    drain(outbox);
    assertEquals(since, keptSince());
    assertEquals(List.of("1", "3"), keptIds());
  }

  /** Stores sent messages. Three share each millisecond. */
  private void keep(int from, int to, long firstSentAt, int bytes) {
    String insert =
        "insert into bowline_outbox_sent (outbox, lane, line_key, key_number, topic, key_name,"
            + " message_id, message, appended_at, sent_at) values (?, 0, ?, 0, 'orders', '', ?, ?,"
            + " 0, ?)";
    run(t ->
        t.executeBatch(
            insert,
            IntStream.range(from, to).boxed().toList(),
            n -> List.of(name, new byte[16], "" + n, new byte[bytes], firstSentAt + n / 3)));
  }

  @Test
  void theOldestMessagesAreDeletedAboveTheLimitOnSizeAlsoAfterARestart() {
    long start = run(t -> t.queryNowMillis()) - 3_600_000;
    for (int sent = 1_200; sent <= 2_400; sent += 1_200) {
      keep(sent - 1_200, sent, start, 1_200); // each counts about 2,000
      try (PurgeScheduler purge =
          outbox.sent().startPurge(Duration.ofDays(3), 640_000L, Duration.ofMillis(20))) {
        Patience.until("at most 320 are kept", () -> keptIds().size() <= 320, purge::purgeLag);
      }
      List<String> kept = keptIds();
      assertTrue(kept.size() > 270, () -> "kept " + kept.size());
      assertEquals("" + (sent - 1), kept.getLast());
      assertEquals(start + Long.parseLong(kept.getFirst()) / 3, keptSince());
    }
  }

  @Test
  void aMessageCountsWithTheWholePagesThatInnoDbGivesIt() {
    assumeTrue(kind == TestDatabases.MARIADB);
    keep(0, 200, run(t -> t.queryNowMillis()) - 3_600_000, 8_200);
    try (PurgeScheduler purge =
        outbox.sent().startPurge(Duration.ofDays(3), 100 * 16_384L, Duration.ofMillis(20))) {
      Patience.until("at most 100 are kept", () -> keptIds().size() <= 100, purge::purgeLag);
    }
    assertTrue(keptIds().size() > 80, () -> "kept " + keptIds().size());
  }

  @Test
  void aShortJobPurgesWithoutWaitingForTheInterval() {
    keep(0, 3, run(t -> t.queryNowMillis()) - Duration.ofDays(4).toMillis(), 1);
    try (PurgeScheduler purge =
        outbox.sent().startPurge(Duration.ofDays(3), 640_000L, Duration.ofDays(1))) {
      Patience.until("none is kept", () -> keptIds().isEmpty(), purge::purgeLag);
    }
  }

  /** An account with all rights on the outbox's tables, except these on one of them. */
  private DataSource account(String narrowTable, String narrowRights) throws SQLException {
    assumeTrue(kind != TestDatabases.H2);
    String user = "u" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    try (Connection admin = database.getConnection();
        var statement = admin.createStatement()) {
      statement.execute(
          kind == TestDatabases.POSTGRESQL
              ? "create role " + user + " login"
              : "create user " + user);
      for (String table :
          List.of(
              "outbox",
              "outbox_lane",
              "outbox_relay",
              "outbox_parked",
              "outbox_sent",
              "outbox_number",
              "key_sequence",
              "gap_chain")) {
        statement.execute(
            "grant %s on bowline_%s to %s"
                .formatted(table.equals(narrowTable) ? narrowRights : ALL, table, user));
      }
    }
    return new UrlDataSource(kind.server().address().replaceAll("user=[^&]*", "user=" + user));
  }

  private String refusalOfRelay(JdbcOutbox store) {
    return String.valueOf(
        assertThrows(
                IllegalStateException.class,
                () -> OutboxRelay.of(store, bowline.producer("shop")).start())
            .getMessage());
  }

  @Test
  void aRelayWithoutARightDoesNotStartUnlessThatDefaultIsOff() throws Exception {
    for (String table : List.of("outbox_sent", "outbox_number", "key_sequence")) {
      JdbcOutbox narrow = JdbcOutbox.in(account(table, "select, insert, update"), name);
      commit(narrow, order(table));

      String said = refusalOfRelay(narrow);

      assertTrue(said.contains("grant " + ALL + " on bowline_" + table + " to"), said);
      drain(
          table.equals("key_sequence") ? narrow.withoutKeyOrder() : narrow.keepSent(Duration.ZERO));
    }
  }

  @Test
  void theFirstAppendWithoutARightOnTheCountersNamesTheGrantAndStoresNothing() throws Exception {
    JdbcOutbox narrow = JdbcOutbox.in(account("key_sequence", "select, insert"), name);

    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> commit(narrow, order("refused")))
                .getMessage());

    assertTrue(said.contains("grant select, insert, update on bowline_key_sequence to"), said);
    commit(narrow.withoutKeyOrder(), order("unordered"));
    assertEquals(List.of("unordered"), waitingIds());
    assertEquals(1, outbox.pending().rows());
  }

  @Test
  void aRelayWithoutATableDoesNotStartAndNamesTheScript() throws Exception {
    assumeTrue(kind == TestDatabases.H2); // the servers' tables are shared with other tests
    run(t -> t.update("drop table bowline_outbox_number"));
    commit(outbox, order("1"));

    String said = refusalOfRelay(outbox);

    assertTrue(said.contains("bowline_outbox_number") && said.contains("outbox-h2.sql"), said);
    JdbcSchema.of(database).only("outbox").create();
    drain(outbox);
    assertEquals(List.of("1"), keptIds());
  }
}
