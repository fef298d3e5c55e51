// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Connections that the server ends, as at a shutdown, or on which it falls silent. */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class LostConnectionsIT {
  private final TestDatabases kind;
  private final InboxFixture fixture;
  private final AtomicInteger calls = new AtomicInteger();
  private final String name = "lost-" + UUID.randomUUID();

  LostConnectionsIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    fixture = new InboxFixture(kind.pooled());
  }

  private interface Session {
    void execute(String sql) throws SQLException;
  }

  /** Throws what a statement gets from a server that ends its session. */
  private void end(Session session) throws SQLException {
    if (kind == TestDatabases.POSTGRESQL) {
      session.execute("select pg_terminate_backend(pg_backend_pid())");
    } else {
      assertThrows(SQLException.class, () -> session.execute("kill connection_id()"));
      session.execute("select 1");
    }
  }

  @Test
  void aStoreRepeatsATransactionWhoseSessionTheServerEnded() {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(kind.source());
    transactions.run(
        "A test",
        transaction -> {
          if (calls.incrementAndGet() == 1) {
            end(sql -> transaction.prepare(sql).execute());
          }
          return transaction.queryNowMillis();
        });
    assertEquals(2, calls.get());
  }

  @Test
  void workOfAnOutboxIsRepeatedIfTheServerEndedItsSession() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(kind.source(), name);
    outbox.inTransaction(connection -> {
      fixture.pay("user-7", connection);
      if (calls.incrementAndGet() == 1) {
        end(sql -> JdbcCalls.execute(connection, sql));
      }
      return outbox.append(connection, Message.to(fixture.topic).text("100"));
    });
    assertEquals(1, fixture.paid("user-7"));
    assertEquals(1, outbox.pending().rows());
  }

  /** Nothing shows whether it was committed. */
  @Test
  void workOfAnOutboxIsNotRepeatedIfItsCommitGotNoAnswer() throws Exception {
    FickleSource database = new FickleSource(kind.source());
    database.losesAnswer = true;
    JdbcOutbox outbox = JdbcOutbox.in(database.source(), name);
    OutboxWork<String> work = c -> outbox.append(c, Message.to(fixture.topic).text("100"));
    assertThrows(SQLException.class, () -> outbox.inTransaction(work));
    assertEquals(1, outbox.pending().rows());
  }

  private static void assertFails(Callable<?> call) {
    FutureTask<?> task = new FutureTask<>(call);
    new Thread(task, "silent-host").start();
    Patience.until("the call fails", task::isDone);
    assertInstanceOf(
        SQLException.class, assertThrows(ExecutionException.class, task::get).getCause());
  }

  /** The driver's request to cancel the statement gets no answer either, and here has no limit. */
  @Test
  void aStatementOnASilentHostDoesNotWaitForItsCancellation() throws SQLException {
    BrokerServer.Proxied proxied = kind.server().proxied().orElseThrow();
    String unlimited = kind == TestDatabases.POSTGRESQL ? "&cancelSignalTimeout=0" : "";
    UrlDataSource source = new UrlDataSource(proxied.address() + unlimited);
    try (Connection connection = source.getConnection()) {
      connection.setNetworkTimeout(Runnable::run, 2_000);
      Transaction transaction =
          new Transaction(connection, Dialects.of(connection.getMetaData()), 1);
      try {
        proxied.proxy().freeze();
        assertFails(transaction::queryNowMillis);
      } finally {
        proxied.proxy().thaw();
      }
    }
  }

  @Test
  void theFirstCallOfAStoreOnASilentHostFails() throws SQLException {
    BrokerServer.Proxied proxied = kind.server().proxied().orElseThrow();
    UrlDataSource source = new UrlDataSource(proxied.address());
    try (Connection connection = source.getConnection()) {
      JdbcTransactionRunner transactions = new JdbcTransactionRunner(source, TestDatabases.LANES);
      try {
        proxied.proxy().freeze();
        TransactionTimeouts limits =
            new TransactionTimeouts(1, Duration.ofMillis(200), Patience.limit(), false);
        assertFails(() -> transactions.beginOn(connection, limits));
      } finally {
        proxied.proxy().thaw();
      }
    }
  }

  /** The network's limit would close the connection, and leave the statement running. */
  @Test
  void aSlowStatementIsCancelledOnTheServer() throws SQLException {
    long seconds = Patience.limit().toSeconds();
    String slow =
        kind == TestDatabases.POSTGRESQL
            ? "select pg_sleep(" + seconds + ")"
            : "select 1 from (select 1 union select 2) t where sleep(" + seconds + ") = 0";
    try (Connection connection = kind.source().getConnection()) {
      Transaction transaction =
          new Transaction(connection, Dialects.of(connection.getMetaData()), 1);
      assertThrows(SQLException.class, () -> transaction.prepare(slow).execute());
      assertFalse(connection.isClosed());
      JdbcCalls.execute(connection, "select 1");
    }
  }
}
