// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.jdbc.scheduled.ScheduleFixture.FUTURE;
import static io.bowline.jdbc.scheduled.ScheduleFixture.PAST;
import static io.bowline.jdbc.scheduled.ScheduleFixture.message;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.released.ReleasedTables;
import io.bowline.jdbc.scheduled.ScheduleFixture;
import io.bowline.message.Message;
import io.bowline.outbox.Scheduled;
import io.bowline.outbox.engine.store.ScheduledSends;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Scheduled sends in the transactions of each database, beyond what the kit of outboxes checks. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class ScheduledSendsIT {
  private final TestDatabases kind;
  private final DataSource database;
  private final ScheduleFixture fixture;
  private final JdbcOutbox outbox;

  ScheduledSendsIT(TestDatabases kind) {
    this.kind = kind;
    database = kind.pooled();
    JdbcSchema.of(database).create();
    fixture = new ScheduleFixture(database);
    outbox = fixture.outbox;
  }

  private static List<String> ids(String key, int count) {
    return IntStream.range(0, count).mapToObj(number -> key + "-" + number).toList();
  }

  private static void assertRefused(
      Class<? extends Exception> type, String words, Executable call) {
    String said = String.valueOf(assertThrows(type, call).getMessage());
    assertTrue(said.contains(words), said);
  }

  @Test
  void aRollbackUndoesSchedulingReschedulingAndCancelling() throws Exception {
    fixture.schedule(PAST, List.of("k-moved", "k-cancelled"));
    try (Connection connection = fixture.begin()) {
      outbox.schedule(connection, message("k-new"), PAST);
      assertTrue(outbox.reschedule(connection, "k-moved", FUTURE));
      assertTrue(outbox.cancel(connection, "k-cancelled"));
      assertEquals(Optional.of(FUTURE), outbox.dueAt(connection, "k-moved"));
      assertEquals(Optional.empty(), outbox.dueAt(connection, "k-cancelled"));
      assertEquals(0, outbox.releaseDue());
      connection.rollback();
    }
    fixture.releaseAll();
    assertEquals(Map.of("k", List.of("k-moved", "k-cancelled")), fixture.appended());
  }

  @Test
  void aMessageIsNotReleasedBeforeItsTimeByTheClockOfTheDatabase() throws Exception {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    long due = transactions.run("A test", Transaction::queryNowMillis) + 500;
    fixture.schedule(Instant.ofEpochMilli(due), List.of("k-1"));
    Patience.until("it is released", () -> outbox.releaseDue() == 1);
    String query = "select appended_at from bowline_outbox where outbox = ?";
    assertTrue(transactions.run("A test", t -> t.queryLong(query, outbox.name())) > due);
  }

  @Test
  void aLockedMessageDelaysTheLaterOnesOfItsKeyAndNoOther() throws Exception {
    List<String> many = ids("a", 600);
    fixture.schedule(PAST, many);
    fixture.schedule(PAST, List.of("b-0"));
    try (Connection connection = fixture.begin()) {
      assertTrue(outbox.cancel(connection, "a-1"));
      assertEquals(1, outbox.releaseDue());
      assertEquals(1, outbox.releaseDue());
      assertEquals(0, outbox.releaseDue());
      assertEquals(Map.of("a", List.of("a-0"), "b", List.of("b-0")), fixture.appended());
      connection.rollback();
    }
    fixture.releaseAll();
    assertEquals(many, fixture.appended().get("a"));
  }

  @Test
  void anOpenAppendDelaysItsKeyOnlyAndMayStillCancel() throws Exception {
    fixture.schedule(PAST, List.of("a-cancelled", "a-due", "b-due"));
    try (Connection connection = fixture.begin()) {
      outbox.append(connection, message("a-appended"));
      assertEquals(1, outbox.releaseDue());
      assertEquals(0, outbox.releaseDue());
      assertTrue(outbox.cancel(connection, "a-cancelled"));
      connection.commit();
    }
    fixture.releaseAll();
    assertEquals(
        Map.of("a", List.of("a-appended", "a-due"), "b", List.of("b-due")), fixture.appended());
  }

  @Test
  void aKeyWithoutACounterGetsOneAtItsRelease() throws Exception {
    JdbcOutbox plain = JdbcOutbox.in(database, outbox.name()).scheduling();
    plain.inTransaction(connection -> plain.schedule(connection, message("k-1"), PAST));
    fixture.releaseAll();
    assertEquals(Map.of("k", List.of("k-1")), fixture.appended());
  }

  @Test
  void releasesLeaveHalfOfTheOutboxToAppends() throws Exception {
    fixture.schedule(PAST, ids("k", 12));
    JdbcOutbox small = outbox.maxPending(10);
    assertEquals(5, small.releaseDue());
    assertEquals(0, small.releaseDue());
    small.inTransaction(connection -> small.append(connection, message("k-appended")));
    assertEquals(7, small.countScheduled(99));
  }

  private void scheduleMail(List<String> ids) throws Exception {
    outbox.inTransaction(connection -> {
      for (String id : ids) {
        Message mail = Message.to("mail").key(message(id).key().orElseThrow()).id(id);
        outbox.schedule(connection, mail, PAST);
      }
      return true;
    });
  }

  @Test
  void otherTopicsPassABacklogAndLeaveAQuarterOfTheOutboxToAppends() throws Exception {
    fixture.schedule(PAST, ids("k", 12));
    scheduleMail(ids("m", 7));
    JdbcOutbox small = outbox.maxPending(20);
    assertEquals(10, small.releaseDue());
    assertEquals(5, small.releaseDue());
    assertEquals(0, outbox.maxPending(20).releaseDue());
    assertEquals(Map.of("k", ids("k", 10), "m", ids("m", 5)), fixture.appended());
    small.inTransaction(connection -> small.append(connection, message("k-appended")));
  }

  @Test
  void aKeyThatPassesABacklogKeepsItsOrderBehindALockedMessage() throws Exception {
    List<Message> backlog = ids("k", 1_200).stream().map(ScheduleFixture::message).toList();
    outbox.inTransaction(connection -> outbox.append(connection, backlog));
    scheduleMail(ids("a", 510));
    scheduleMail(List.of("b-0"));
    JdbcOutbox small = outbox.maxPending(2_400);
    try (Connection connection = fixture.begin()) {
      assertTrue(outbox.cancel(connection, "a-0"));
      Patience.until("the free key is released", () -> small.releaseDue() > 0);
      assertEquals(510, outbox.countScheduled(999));
      connection.rollback();
    }
    Patience.until("all are released", () -> small.releaseDue() == 0 && small.overdue().isZero());
    assertEquals(ids("a", 510), fixture.appended().get("a"));
  }

  @Test
  void theLargestMessagesAreReleasedOneByOne() throws Exception {
    Message large = Message.to("beans").body(new byte[ScheduledSends.MAX_MESSAGE_BYTES]);
    for (int i = 0; i < 2; i++) {
      outbox.inTransaction(connection -> outbox.schedule(connection, large, PAST));
    }
    assertEquals(1, outbox.releaseDue());
    assertEquals(1, outbox.releaseDue());
  }

  @Test
  void anUnreadableMessageParksItsKeyAndNoOther() throws Exception {
    fixture.schedule(PAST, List.of("a-0", "a-1", "a-2", "b-0"));
    String spoil =
        "update bowline_outbox_scheduled set message = ? where outbox = ? and message_id = 'a-1'";
    new JdbcTransactionRunner(database)
        .run("A test", t -> t.update(spoil, new byte[] {9}, outbox.name()));
    fixture.releaseAll();
    List<String> read =
        outbox.take("relay", outbox.lanes(), Duration.ofMinutes(10)).stream()
            .flatMap(lease -> readLane(outbox, lease, 9, 999).stream())
            .map(row -> row.message().id().orElseThrow())
            .sorted()
            .toList();
    assertEquals(List.of("a-0", "b-0"), read);
    assertEquals("a-1", outbox.parked(9).getFirst().messageId());
  }

  @Test
  void badInputIsRefusedAndTheTransactionContinues() throws Exception {
    Class<IllegalArgumentException> bad = IllegalArgumentException.class;
    Message large = message("k-2").body(new byte[ScheduledSends.MAX_MESSAGE_BYTES]).header("a", "");
    try (Connection c = fixture.begin()) {
      outbox.schedule(c, message("k-1"), Instant.MIN);
      assertRefused(bad, "Message k-1", () -> outbox.schedule(c, message("k-1"), FUTURE));
      assertRefused(bad, "4194305 bytes", () -> outbox.schedule(c, large, PAST));
      assertRefused(bad, "check the unit", () -> outbox.schedule(c, message("k-3"), Instant.MAX));
      assertRefused(bad, "check the unit", () -> outbox.reschedule(c, "k-1", Instant.MAX));
      assertRefused(bad, "message id", () -> outbox.cancel(c, " "));
      assertRefused(bad, "negative", () -> outbox.scheduled(-1));
      c.commit();
    }
    assertEquals(List.of(new Scheduled("k-1", "beans", "k", Instant.EPOCH)), outbox.scheduled(9));
    assertEquals(List.of(), outbox.scheduled(0));
  }

  @Test
  @SuppressWarnings("NullAway")
  void aMissingTimeOrTransactionIsRefused() throws Exception {
    try (Connection c = database.getConnection()) {
      Message message = message("k-1");
      assertRefused(
          NullPointerException.class, "due time", () -> outbox.schedule(c, message, null));
      String advice = "setAutoCommit(false)";
      assertRefused(IllegalStateException.class, advice, () -> outbox.schedule(c, message, PAST));
      assertRefused(IllegalStateException.class, advice, () -> outbox.reschedule(c, "k-1", PAST));
      assertRefused(IllegalStateException.class, advice, () -> outbox.cancel(c, "k-1"));
    }
    assertEquals(0, outbox.countScheduled(9));
  }

  @Test
  void anOutboxWithoutSchedulingReleasesNothingButSeesOverdueMessages() throws Exception {
    JdbcOutbox plain = JdbcOutbox.in(database, outbox.name());
    try (Connection c = fixture.begin()) {
      Class<IllegalStateException> off = IllegalStateException.class;
      assertRefused(off, "scheduling()", () -> plain.schedule(c, message("k-1"), PAST));
      assertRefused(off, "scheduling()", () -> plain.cancel(c, "k-1"));
      c.rollback();
    }
    fixture.schedule(PAST, List.of("k-1"));
    assertEquals(0, plain.releaseDue());
    assertFalse(plain.overdue().isZero());
    assertFalse(plain.overdue().isZero());
    fixture.releaseAll();
    assertEquals(Duration.ZERO, plain.overdue());
  }

  @Test
  void aScheduledMessageIsVerifiedUnlessItsTransactionWasLost() throws Exception {
    try (Connection connection = fixture.begin()) {
      String id = outbox.schedule(connection, message("k-1"), FUTURE);
      outbox.verify(connection, message("k-1"), id);
      connection.rollback();
      if (kind == TestDatabases.H2) { // the others may suspect a savepoint, or see no failure
        assertThrows(SQLException.class, () -> outbox.verify(connection, message("k-1"), id));
      }
    }
  }

  @Test
  void releasedTablesNeedOnlyTheScriptThatTheErrorNames() throws Exception {
    DataSource old = ReleasedTables.restored(kind, ReleasedTables.WITH_WAITING - 1);
    ScheduleFixture upgraded = new ScheduleFixture(old);
    JdbcOutbox relayed = upgraded.through(old);
    JdbcOutbox plain = JdbcOutbox.in(old, relayed.name());
    assertEquals(Duration.ZERO, plain.overdue());
    assertEquals(0, plain.releaseDue());
    assertEquals(0, plain.countScheduled(9));
    String dialect = kind == TestDatabases.MARIADB ? "mysql" : kind.name().toLowerCase(Locale.ROOT);
    String script = "bowline/scheduled-" + dialect + ".sql";
    assertRefused(
        IllegalStateException.class, script, () -> upgraded.schedule(PAST, List.of("k-1")));
    assertRefused(IllegalStateException.class, script, relayed::releaseDue);

    for (String sql : JdbcSchema.splitStatements(JdbcSchema.readResource(script))) {
      new JdbcTransactionRunner(old).run("A test", t -> t.update(sql));
    }
    upgraded.schedule(PAST, List.of("k-1"));
    assertEquals(1, relayed.releaseDue());
  }
}
