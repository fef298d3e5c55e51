// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.lock.HeldLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** User code that catches a failure of the database in a transaction of Bowline, and returns. */
@ParameterizedClass(name = "{0}, {1}")
@MethodSource("cases")
final class CaughtFailuresIT {
  private final TestDatabases kind;
  private final Place place;
  private final InboxFixture fixture;
  private final Received message;
  private final String name = "caught_" + UUID.randomUUID().toString().replace('-', '_');
  private final AtomicInteger calls = new AtomicInteger();

  /** Where user code runs in a transaction of Bowline. */
  enum Place {
    INBOX,
    BATCH,
    GUARD,
    GUARD_WITHOUT_NUMBER,
    OUTBOX
  }

  private interface Code {
    void in(Connection connection) throws Exception;
  }

  static Stream<Arguments> cases() {
    return Stream.of(TestDatabases.values())
        .flatMap(kind -> Stream.of(Place.values()).map(place -> Arguments.of(kind, place)));
  }

  CaughtFailuresIT(TestDatabases kind, Place place) throws SQLException {
    this.kind = kind;
    this.place = place;
    fixture = new InboxFixture(kind.pooled());
    fixture.sql("create table " + name + " (id integer primary key, n integer)");
    fixture.sql("insert into " + name + " values (1, 0), (2, 0)");
    message = place == Place.GUARD ? numbered() : fixture.message("m");
  }

  private Received numbered() {
    Stamp stamp = new Stamp("m", "trade", 1, new KeyNumber(1, 0, 0, true));
    Origin origin = new Origin(fixture.topic, 0, "0", fixture.topic + "/0/0");
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    return Received.of(origin, "user-7", headers, "m".getBytes(UTF_8));
  }

  /** Runs the code after one effect and, unless it throws, before another. */
  private void between(Code code) throws Exception {
    after(connection -> {
      code.in(connection);
      fixture.pay("user-8", connection);
    });
  }

  /** Runs the code after an effect. */
  private void after(Code code) throws Exception {
    InboxHandler handler =
        (received, connection) -> {
          calls.incrementAndGet();
          fixture.deduct(received, connection);
          code.in(connection);
        };
    switch (place) {
      case INBOX, BATCH -> inInbox(handler);
      case GUARD, GUARD_WITHOUT_NUMBER ->
          JdbcVersionGuard.in(fixture.database, "billing")
              .passUnnumbered()
              .open()
              .handler(handler)
              .handle(message);
      case OUTBOX -> {
        JdbcOutbox outbox = JdbcOutbox.in(fixture.database, name);
        outbox.inTransaction(connection -> {
          String id = outbox.append(connection, Message.to(fixture.topic).text("100"));
          handler.handle(message, connection);
          return id;
        });
      }
    }
  }

  private void inInbox(InboxHandler handler) throws Exception {
    try (JdbcInbox inbox = JdbcInbox.in(fixture.database, "billing").purgeByHand().open()) {
      if (place == Place.INBOX) {
        inbox.handler(handler).handle(message);
      } else {
        inbox
            .batchHandler((all, connection) -> handler.handle(all.getFirst(), connection))
            .handle(List.of(message, fixture.message("other")));
      }
    }
  }

  private void assertAppliedOnce() throws SQLException {
    assertEquals(1, fixture.effects("m"), "the effect before the failure");
    assertEquals(1, fixture.paid("user-8"), "the effect after the failure");
    if (place == Place.OUTBOX) {
      assertEquals(1, JdbcOutbox.in(fixture.database, name).pending().rows());
    }
  }

  /** The code fails with advice and leaves nothing behind, so that a correct run is applied. */
  private void assertRefused(Code code) throws Exception {
    String said = assertThrows(SQLException.class, () -> after(code)).toString();
    assertTrue(said.contains("savepoint") && said.contains("on conflict"), said);
    assertEquals(0, fixture.effects("m"));
    assertEquals(0, fixture.paid("user-8"));
    between(_ -> {});
    assertAppliedOnce();
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void catchDuplicateKey(Connection connection) {
    assertThrows(
        SQLException.class, () -> execute(connection, "insert into " + name + " values (1, 0)"));
  }

  /** The driver's own connection, on which Bowline sees no call. */
  private Connection unwrapped(Connection connection) throws SQLException {
    try (Connection own = kind.source().getConnection()) {
      return connection.unwrap(own.getClass());
    }
  }

  /** PostgreSQL aborts the transaction; the others undo only the statement. */
  private void assertDuplicateKeyIsNoLoss(Code code) throws Exception {
    if (kind == TestDatabases.POSTGRESQL) {
      assertRefused(code);
      assertEquals(2, calls.get(), "the failed call is not repeated at once");
    } else {
      between(code);
      assertAppliedOnce();
      assertEquals(1, calls.get());
    }
  }

  @Test
  void aCaughtDuplicateKeyNeverEndsInSuccessWithoutTheEffect() throws Exception {
    assertDuplicateKeyIsNoLoss(this::catchDuplicateKey);
  }

  @Test
  void aDuplicateKeyOnAnUnwrappedConnectionIsFoundToo() throws Exception {
    assertDuplicateKeyIsNoLoss(connection -> catchDuplicateKey(unwrapped(connection)));
  }

  @Test
  void aFailureThatIsRolledBackToASavepointIsHarmless() throws Exception {
    between(connection -> {
      Savepoint before = connection.setSavepoint();
      fixture.pay("user-8", connection);
      catchDuplicateKey(unwrapped(connection));
      connection.rollback(before);
      execute(connection, "savepoint later");
      catchDuplicateKey(connection);
      execute(connection, "rollback to savepoint later");
      connection.releaseSavepoint(before);
    });
    assertAppliedOnce();
    assertEquals(1, calls.get());
  }

  /** MariaDB's driver reports it by an exception class for connections. */
  @Test
  void aCaughtSignalUndoesOnlyItsStatement() throws Exception {
    if (kind == TestDatabases.MARIADB) {
      between(c -> assertThrows(SQLException.class, () -> execute(c, "signal sqlstate '45000'")));
      assertAppliedOnce();
    }
  }

  /** On H2 a transaction without changes cannot be distinguished from the next one. */
  @Test
  void workThatHasChangedNothingYetIsCheckedToo() throws Exception {
    if (place == Place.OUTBOX) {
      JdbcOutbox outbox = JdbcOutbox.in(fixture.database, name);
      Message one = Message.to(fixture.topic).text("100");
      OutboxWork<String> rollingBack =
          connection -> {
            Connection own = unwrapped(connection);
            String id = outbox.append(own, one);
            own.rollback();
            return id;
          };
      assertThrows(SQLException.class, () -> outbox.inTransaction(rollingBack));
      outbox.inTransaction(connection -> outbox.append(unwrapped(connection), one));
      assertEquals(1, outbox.pending().rows());
    }
  }

  private Deadlock deadlock() throws SQLException {
    return new Deadlock(kind, fixture.database, name);
  }

  /** Runs the code in the first call only. */
  private Code once(Code code) {
    return connection -> {
      if (calls.get() == 1) {
        code.in(connection);
      }
    };
  }

  @Test
  void afterACaughtDeadlockAllIsRepeated() throws Exception {
    try (Deadlock deadlock = deadlock()) {
      between(once(deadlock::defeat));
    }
    assertAppliedOnce();
    assertEquals(2, calls.get());
  }

  /** It is a savepoint of the next transaction. */
  @Test
  void aSavepointAfterADeadlockDoesNotHideIt() throws Exception {
    try (Deadlock deadlock = deadlock()) {
      between(connection -> {
        once(deadlock::defeat).in(connection);
        connection.rollback(connection.setSavepoint());
      });
    }
    assertAppliedOnce();
  }

  /** Whether the code is repeated at once or fails, the next run completes it. */
  private void assertNoPartIsCommitted(Code losing) throws Exception {
    try {
      between(once(losing));
    } catch (SQLException notRepeated) {
      assertEquals(0, fixture.paid("user-8"), notRepeated::toString);
      between(_ -> {});
    }
    assertAppliedOnce();
  }

  @Test
  void aDeadlockOnAnUnwrappedConnectionCommitsNoPart() throws Exception {
    try (Deadlock deadlock = deadlock()) {
      assertNoPartIsCommitted(connection -> deadlock.defeat(unwrapped(connection)));
    }
  }

  @Test
  void aDeadlockBehindAnotherFailureOfABatchCommitsNoPart() throws Exception {
    if (kind != TestDatabases.POSTGRESQL) {
      try (Deadlock deadlock = deadlock()) {
        assertNoPartIsCommitted(deadlock::defeatInBatch);
      }
    }
  }

  @Test
  void aCallerCanVerifyItsOwnTransaction() throws Exception {
    if (place != Place.OUTBOX) {
      return;
    }
    JdbcOutbox outbox = JdbcOutbox.in(fixture.database, name);
    Message one = Message.to(fixture.topic).text("100");
    try (Deadlock deadlock = deadlock();
        Connection own =
            kind == TestDatabases.H2
                ? fixture.database.getConnection()
                : kind.source().getConnection()) { // a session that never used a savepoint
      own.setAutoCommit(false);
      String id = outbox.append(own, one);
      outbox.verify(own, one, id);
      deadlock.defeat(own);
      assertThrows(SQLException.class, () -> outbox.verify(own, one, id));
      own.rollback();
    }
  }

  private void catchLockTimeout(Connection connection) throws SQLException {
    String lock = "select n from " + name + " where id = 1 for update";
    try (Connection other = fixture.database.getConnection()) {
      other.setAutoCommit(false);
      execute(other, lock);
      assertThrows(SQLException.class, () -> execute(connection, lock + " nowait"));
      other.rollback();
    }
  }

  @Test
  void aCaughtLockTimeoutNeverEndsInSuccessWithoutTheEffect() throws Exception {
    between(once(this::catchLockTimeout));
    assertAppliedOnce();
  }

  @Test
  void aLockTimeoutRepeatsTheTransaction() throws Exception {
    String lock = "select n from " + name + " where id = 1 for update";
    between(
        once(connection -> {
          try (Connection other = fixture.database.getConnection()) {
            other.setAutoCommit(false);
            execute(other, lock);
            try {
              execute(connection, lock + " nowait");
            } finally {
              other.rollback();
            }
          }
        }));
    assertEquals(2, calls.get());
    assertAppliedOnce();
  }

  @Test
  void aLockTimeoutThatIsRolledBackToASavepointIsHarmless() throws Exception {
    between(connection -> {
      Savepoint before = connection.setSavepoint();
      catchLockTimeout(connection);
      connection.rollback(before);
    });
    assertAppliedOnce();
    assertEquals(1, calls.get());
  }

  /** The fence's row is rolled back too, so the later write would not be fenced. */
  @Test
  void aFenceIsPassedAgainAfterACaughtDeadlock() throws Exception {
    JdbcFence fence = JdbcFence.of(name);
    try (LeasedLocks locks = LeasedLocks.in(JdbcLockLeases.in(fixture.database, name));
        HeldLock lock = locks.take("user-7", Patience.limit()).orElseThrow();
        Deadlock deadlock = deadlock()) {
      between(connection -> {
        fence.pass(connection, lock);
        once(deadlock::defeat).in(connection);
      });
    }
    assertAppliedOnce();
    assertEquals(
        1, fixture.count("select count(*) from bowline_fence where name like '" + name + "%'"));
  }

  @Test
  void aRollbackThroughAResultSetCommitsNoPart() throws Exception {
    if (place == Place.OUTBOX) {
      return; // its work may roll back
    }
    between(connection -> {
      try (Statement statement = connection.createStatement();
          ResultSet row = statement.executeQuery("select 1")) {
        assertThrows(
            IllegalStateException.class, () -> row.getStatement().getConnection().rollback());
      }
    });
    assertAppliedOnce();
  }

  @Test
  void aRollbackOnAnUnwrappedConnectionCommitsNoPart() throws Exception {
    assertRefused(connection -> {
      Connection own = unwrapped(connection);
      catchDuplicateKey(own);
      own.rollback();
      fixture.pay("user-8", connection);
    });
  }

  /** As its error handler does. Only procedures of MariaDB and MySQL can end the transaction. */
  @Test
  void aProcedureThatRollsBackLeavesTheMessageUnprocessed() throws Exception {
    if (kind == TestDatabases.MARIADB
        && place != Place.OUTBOX
        && place != Place.GUARD_WITHOUT_NUMBER) {
      fixture.sql("create procedure " + name + "() rollback");
      assertRefused(connection -> execute(connection, "call " + name + "()"));
    }
  }

  /** A repetition would apply the first part twice, or skip the second as a duplicate. */
  @Test
  void statementsAfterACommittingProcedureAreCommittedToo() throws Exception {
    if (kind == TestDatabases.MARIADB) {
      fixture.sql("create procedure " + name + "() commit");
      between(connection -> execute(connection, "call " + name + "()"));
      assertAppliedOnce();
    }
  }
}
