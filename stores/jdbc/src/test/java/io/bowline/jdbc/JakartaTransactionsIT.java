// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.jdbc.Narayana.MANAGER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.ManagedTransactionsConformance;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Inbox and outbox in the transactions of Narayana, with connections of Agroal. */
final class JakartaTransactionsIT {
  private static final String LIMIT_DIFFERS =
      "select @@session.wait_timeout <> @@global.wait_timeout";

  /** A part of the long tier runs the tests of MariaDB on MySQL. */
  private static boolean isMySql() {
    return TestDatabases.MARIADB.server().address().startsWith("jdbc:mysql:");
  }

  @Nested
  final class Postgresql extends OnDatabase {
    Postgresql() throws SQLException {
      super(TestDatabases.POSTGRESQL, "org.postgresql.Driver");
    }

    @Test
    void anSqlErrorThatACallbackCaughtIsNotAcknowledged() throws Exception {
      Handler handler =
          inbox.handler((message, _) -> {
            deduct(message);
            beforeCompletion(() -> assertThrows(SQLException.class, () -> sql("no statement")));
          });

      assertThrows(SQLException.class, () -> handler.handle(fixture.message("m1")));
      assertEquals(0, fixture.remembered());
    }

    @Test
    void aTransactionWhoseConnectionBreaksInTheCommitIsRepeated() throws Exception {
      String table = "breaking_" + UUID.randomUUID().toString().replace('-', '_');
      sql("create table " + table + " (n int)");
      sql(
          ("create function %1$s() returns trigger language plpgsql as 'begin perform"
               + " pg_terminate_backend(pg_backend_pid()); perform pg_sleep(60); return null; end';"
               + " create constraint trigger %1$s after insert on %1$s initially deferred for each"
               + " row execute function %1$s()")
              .formatted(table));
      AtomicInteger calls = new AtomicInteger();

      inbox
          .handler((message, _) -> {
            deduct(message);
            if (calls.incrementAndGet() == 1) {
              sql("insert into " + table + " values (1)");
            }
          })
          .handle(fixture.message("m1"));

      assertEquals(2, calls.get());
      assertEquals(1, fixture.effects("m1"));
    }

    @Test
    void aCaughtRefusalOnAnyConnectionOfThePoolFailsTheCommit() throws Exception {
      beginOrder();
      try (Connection connection = pool.getConnection()) {
        Message unstorable = message.key("half \ud83d");
        assertThrows(IllegalArgumentException.class, () -> outbox.append(connection, unstorable));
      }

      assertThrows(RollbackException.class, MANAGER::commit);
      assertOrdersAndMessages(0);
    }

    @Test
    void aSendJoinsTheTransactionThatTheThreadIsIn() throws Exception {
      InMemoryBroker broker = InMemoryBroker.named("jakarta-" + UUID.randomUUID());
      try (Bowline bowline = Bowline.connect(broker.address())) {
        bowline.admin().ensure(TopicSpec.of("orders"));
        ReliableProducer producer = bowline.producer("shop").open();
        MANAGER.begin();
        outbox.inTransaction(_ -> {
          var outer = MANAGER.suspend();
          MANAGER.begin();
          producer.send(message).join();
          MANAGER.rollback();
          MANAGER.resume(outer);
          return producer.send(message).join();
        });
        assertEquals(0, broker.stored("orders").size());
        MANAGER.commit();
        assertEquals(1, broker.stored("orders").size());
      }
    }

    @Test
    void aCaughtSqlErrorAfterAnAppendFailsTheCommit() throws Exception {
      beginOrder();
      outbox.append(message);
      assertThrows(SQLException.class, () -> sql("no statement"));

      assertThrows(RollbackException.class, MANAGER::commit);
      assertOrdersAndMessages(0);
    }

    @Test
    void aCommitThatTheDatabaseRefusesFailsWithItsReason() throws Exception {
      String table = "deferred_" + UUID.randomUUID().toString().replace('-', '_');
      sql("create table " + table + " (n int unique deferrable initially deferred)");
      Handler handler = inbox.handler((_, _) -> sql("insert into " + table + " values (1), (1)"));

      SQLException refused =
          assertThrows(SQLException.class, () -> handler.handle(fixture.message("m1")));
      assertEquals("23505", refused.getSQLState());
    }
  }

  @Nested
  final class PostgresqlByXa extends OnDatabase {
    PostgresqlByXa() throws SQLException {
      super(TestDatabases.POSTGRESQL, "org.postgresql.xa.PGXADataSource");
    }
  }

  @Nested
  final class MariaDb extends OnDatabase {
    MariaDb() throws SQLException {
      super(
          TestDatabases.MARIADB,
          isMySql() ? "com.mysql.cj.jdbc.Driver" : "org.mariadb.jdbc.Driver");
    }

    /** The manager takes the connection away, so that the inbox cannot restore its session. */
    @Test
    void aHandlerFailsAfterTheManagersTimeoutAndItsRetryRestoresTheSession() throws Exception {
      Handler prompt = inbox.handler((message, _) -> deduct(message));
      Handler slow =
          inbox.handler((message, _) -> {
            deduct(message);
            Patience.until(
                "the transaction is rolled back",
                TestDatabases.holds(() -> MANAGER.getStatus() == Status.STATUS_ROLLEDBACK));
          });
      prompt.handle(fixture.message("m1"));
      MANAGER.setTransactionTimeout(1);
      try {
        assertThrows(Exception.class, () -> slow.handle(fixture.message("m2")));
      } finally {
        MANAGER.setTransactionTimeout(0);
      }
      Patience.until("the pool has its connection", () -> pool.getMetrics().activeCount() == 0);
      prompt.handle(fixture.message("m2"));

      assertEquals(1, fixture.effects("m2"));
      assertEquals(0, new InboxFixture(pool).count(LIMIT_DIFFERS));
    }

    /** The database does that to the loser of a deadlock, whose exception the caller may catch. */
    @Test
    void aRollbackAfterAnAppendPreventsTheCommitOfLaterChanges() throws Exception {
      MANAGER.begin();
      outbox.append(message);
      sql("rollback");
      deduct(fixture.message("order"));

      assertThrows(RollbackException.class, MANAGER::commit);
      assertOrdersAndMessages(0);
    }

    @Test
    void theSessionKeepsItsIdleLimit() throws Exception {
      inbox.handler((message, _) -> deduct(message)).handle(fixture.message("m1"));
      inbox.handler((message, _) -> deduct(message)).handle(fixture.message("m2"));

      assertEquals(0, new InboxFixture(pool).count(LIMIT_DIFFERS));
    }
  }

  @Nested
  final class MariaDbByXa extends OnDatabase {
    MariaDbByXa() throws SQLException {
      super(
          TestDatabases.MARIADB,
          isMySql() ? "com.mysql.cj.jdbc.MysqlXADataSource" : "org.mariadb.jdbc.MariaDbDataSource");
    }
  }

  abstract static class OnDatabase extends ManagedTransactionsConformance {
    final TestDatabases kind;
    final InboxFixture fixture;
    final AgroalDataSource pool;
    final JakartaTransactions transactions;
    final JdbcInbox inbox;
    final JdbcOutbox outbox;
    final Message message = Message.to("orders").key("anna").text("one");

    OnDatabase(TestDatabases kind, String provider) throws SQLException {
      this.kind = kind;
      fixture = new InboxFixture(kind.pooled());
      pool = Narayana.pool(kind.server().address(), provider);
      transactions = JakartaTransactions.of(MANAGER, pool);
      inbox =
          JdbcInbox.in(pool, "billing")
              .transactions(transactions)
              .remembers(JdbcInboxBuilder.DEFAULT_REMEMBERS)
              .purgeByHand()
              .open();
      outbox = JdbcOutbox.in(pool, UUID.randomUUID().toString()).transactions(transactions);
    }

    @AfterEach
    void leavesNoTransactionOpen() throws SystemException {
      int status = MANAGER.getStatus();
      if (status != Status.STATUS_NO_TRANSACTION) {
        MANAGER.rollback();
      }
      inbox.close();
      pool.close();
      assertEquals(Status.STATUS_NO_TRANSACTION, status);
    }

    @Override
    protected DataSource database() {
      return pool;
    }

    @Override
    protected void run(Work work) throws Exception {
      transactions.run(Duration.ofMinutes(1), work::in);
    }

    @Override
    protected void insert(String effect) throws SQLException {
      sql("insert into bowline_kit_effect values ('" + effect + "')");
    }

    @Override
    protected void fail() {
      try {
        MANAGER.setRollbackOnly();
      } catch (SystemException failure) {
        throw new AssertionError(failure);
      }
      throw new IllegalStateException("planned");
    }

    void sql(String text) throws SQLException {
      try (Connection connection = pool.getConnection();
          Statement statement = connection.createStatement()) {
        statement.execute(text);
      }
    }

    /** As a bean does it: with a connection that it takes from the pool. */
    void deduct(Received received) throws SQLException {
      try (Connection connection = pool.getConnection()) {
        fixture.deduct(received, connection);
      }
    }

    void beginOrder() throws Exception {
      MANAGER.begin();
      deduct(fixture.message("order"));
    }

    void assertOrdersAndMessages(int expected) throws SQLException {
      assertEquals(expected, fixture.effects("order"));
      assertEquals(expected, outbox.pending().rows());
    }

    static void beforeCompletion(Runnable step) throws Exception {
      MANAGER
          .getTransaction()
          .registerSynchronization(
              new Synchronization() {
                @Override
                public void beforeCompletion() {
                  step.run();
                }

                @Override
                public void afterCompletion(int status) {}
              });
    }

    /** As a container calls an observer: it only logs what that throws. */
    static Future<?> afterCompletion(Callable<?> observer) throws Exception {
      FutureTask<?> call = new FutureTask<>(observer);
      MANAGER
          .getTransaction()
          .registerSynchronization(
              new Synchronization() {
                @Override
                public void beforeCompletion() {}

                @Override
                public void afterCompletion(int status) {
                  call.run();
                }
              });
      return call;
    }

    @Test
    void anAppendAfterTheCommitIsCommittedOnItsOwn() throws Exception {
      beginOrder();
      Future<?> appended = afterCompletion(() -> outbox.append(message.id("late")));
      MANAGER.commit();

      assertEquals("late", appended.get());
      assertOrdersAndMessages(1);
    }

    @Test
    void inTransactionAfterTheCommitBeginsANewOne() throws Exception {
      beginOrder();
      Future<?> appended =
          afterCompletion(
              () -> outbox.inTransaction(connection -> outbox.append(connection, message)));
      MANAGER.commit();

      appended.get();
      assertOrdersAndMessages(1);
    }

    /** The status is that of a transaction that has timed out. */
    @Test
    void anAppendAfterARollbackIsRefused() throws Exception {
      beginOrder();
      Future<?> appended = afterCompletion(() -> outbox.append(message));
      MANAGER.rollback();

      Exception refused = assertThrows(ExecutionException.class, appended::get);
      assertTrue(refused.toString().contains("REQUIRES_NEW"), refused::toString);
      assertOrdersAndMessages(0);
    }

    @Test
    void aHandlerThatFailsOnceTakesEffectAndSendsOnce() throws Exception {
      IOException planned = new IOException("planned");
      AtomicInteger calls = new AtomicInteger();
      Handler handler =
          inbox.handler((received, _) -> {
            deduct(received);
            outbox.append(message);
            if (calls.incrementAndGet() == 1) {
              throw planned;
            }
          });
      Received order = fixture.message("order");

      assertSame(planned, assertThrows(IOException.class, () -> handler.handle(order)));
      handler.handle(order);
      handler.handle(order);

      assertEquals(2, calls.get());
      assertOrdersAndMessages(1);
    }

    @Test
    void aHandlerWhoseTransactionIsMarkedForRollbackFails() throws Exception {
      Handler handler = inbox.handler((_, _) -> MANAGER.setRollbackOnly());

      Exception failure =
          assertThrows(RollbackException.class, () -> handler.handle(fixture.message("m1")));
      assertTrue(String.valueOf(failure.getMessage()).contains("marked for rollback"));
      assertEquals(0, fixture.remembered());
    }

    @Test
    void aHandlerDoesNotJoinATransactionOfItsThread() throws Exception {
      MANAGER.begin();
      inbox.handler((received, _) -> deduct(received)).handle(fixture.message("m1"));
      MANAGER.rollback();

      assertEquals(1, fixture.effects("m1"));
    }

    @Test
    void aPoolOutsideTheTransactionsIsRefusedAtTheStart() {
      try (HikariDataSource other = new HikariDataSource();
          Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
        other.setJdbcUrl(kind.server().address());
        other.setMaximumPoolSize(1);
        other.setAutoCommit(false);
        bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
        JakartaTransactions wrong = JakartaTransactions.of(MANAGER, other);
        Exception refused =
            assertThrows(Exception.class, () -> wrong.run(Duration.ofMinutes(1), _ -> {}));
        assertTrue(refused.toString().contains("does not take part"), refused::toString);

        try (JdbcInbox unusable = JdbcInbox.in(other, "billing").transactions(wrong).open()) {
          Handler handler = unusable.handler((_, _) -> {});
          assertThrows(
              IllegalStateException.class,
              () -> bowline.consumer("orders", "billing").start(handler));
        }
      }
    }

    @Test
    void anAppendIsCommittedAndRolledBackWithItsCaller() throws Exception {
      beginOrder();
      outbox.append(message);
      MANAGER.rollback();
      assertOrdersAndMessages(0);

      beginOrder();
      outbox.append(message);
      MANAGER.commit();
      assertOrdersAndMessages(1);
    }

    @Test
    void theRelayIsNotifiedAfterTheCommit() throws Exception {
      AtomicInteger wakes = new AtomicInteger();
      beginOrder();
      outbox.append(message);
      outbox.append(message);
      outbox.relayWakeCallbacks.add(wakes::incrementAndGet);
      MANAGER.commit();

      assertEquals(1, wakes.get());
    }

    @Test
    void anAppendWithoutATransactionIsRefused() {
      Exception refused = assertThrows(IllegalStateException.class, () -> outbox.append(message));

      assertTrue(refused.toString().contains("@Transactional"), refused::toString);
      assertEquals(0, outbox.pending().rows());
    }

    @Test
    void aFailedAppendPreventsTheCommit() throws Exception {
      JdbcOutbox refusing =
          outbox.intercept(_ -> {
            throw new IllegalArgumentException("planned");
          });
      beginOrder();
      assertThrows(IllegalArgumentException.class, () -> refusing.append(message));

      assertThrows(RollbackException.class, MANAGER::commit);
      assertOrdersAndMessages(0);
    }

    @Test
    void aFailedCallWithAConnectionPreventsTheCommit() throws Exception {
      beginOrder();
      try (Connection connection = pool.getConnection()) {
        JdbcOutbox scheduling = outbox.scheduling();
        scheduling.schedule(connection, message.id("same"), Instant.EPOCH);
        assertThrows(
            IllegalArgumentException.class,
            () -> scheduling.schedule(connection, message.id("same"), Instant.EPOCH));
      }

      assertThrows(RollbackException.class, MANAGER::commit);
    }

    @Test
    void inTransactionJoinsTheCallerAndItsFailurePreventsTheCommit() throws Exception {
      beginOrder();
      assertThrows(
          IOException.class,
          () ->
              outbox.inTransaction(_ -> {
                throw new IOException("planned");
              }));
      assertThrows(RollbackException.class, MANAGER::commit);

      beginOrder();
      outbox.inTransaction(connection -> outbox.append(connection, message));
      MANAGER.rollback();
      assertOrdersAndMessages(0);

      outbox.inTransaction(_ -> {
        deduct(fixture.message("order"));
        return outbox.append(message);
      });
      assertOrdersAndMessages(1);
    }

    @Test
    void ownStatementsStayOutOfTheCallersTransaction() throws Exception {
      beginOrder();
      outbox.append(message);

      assertEquals(0, outbox.pending().rows());
      assertEquals(0, inbox.purge());
      JdbcSchema.of(transactions.outside()).create();

      MANAGER.rollback();
      assertOrdersAndMessages(0);
    }

    @Test
    void withoutTheManagerOwnStatementsAreRefusedByAnUncheckedException() throws Exception {
      JdbcOutbox plain = JdbcOutbox.in(pool, outbox.name());
      MANAGER.begin();

      Exception refused =
          assertThrows(
              IllegalStateException.class,
              () -> plain.inTransaction(connection -> plain.append(connection, message)));
      assertTrue(refused.toString().contains("JakartaTransactions"), refused::toString);
      assertThrows(IllegalStateException.class, plain::pending);

      deduct(fixture.message("order"));
      MANAGER.commit();
      assertEquals(1, fixture.effects("order"));
    }
  }
}
