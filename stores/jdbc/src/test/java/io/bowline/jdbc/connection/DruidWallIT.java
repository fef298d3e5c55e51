// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.pool.DruidPooledConnection;
import com.alibaba.druid.wall.WallConfig;
import io.bowline.Bowline;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.VerifyingGapStore.Check;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionAlreadyOpen;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.versionguard.VersionFixture;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stores behind Druid's SQL firewall. The long tier also runs their contract tests there. */
final class DruidWallIT {
  private final String name = "wall-" + UUID.randomUUID();

  @ParameterizedTest
  @CsvSource({"MARIADB,true", "MARIADB,false", "POSTGRESQL,true"})
  void appendedMessagesAreSentAndDeleted(TestDatabases kind, boolean autoCommit) throws Exception {
    try (DruidDataSource pool = kind.behindWall(kind.documentedWall());
        Bowline bowline = Bowline.connect("memory://" + name)) {
      pool.setDefaultAutoCommit(autoCommit);
      JdbcSchema.of(pool).create();
      bowline.admin().ensure(TopicSpec.of("orders"));
      JdbcOutbox outbox = JdbcOutbox.in(pool, name).keySequences(name);
      Message order = Message.to("orders").key("anna").text("an order");
      outbox.inTransaction(connection -> outbox.append(connection, List.of(order, order)));
      assertEquals(2, outbox.pending().rows());
      OutboxRelay.of(outbox, bowline.producer(name)).start();
      Patience.until("the outbox is empty", () -> outbox.pending().rows() == 0);
    }
  }

  @ParameterizedTest
  @CsvSource({"MARIADB", "POSTGRESQL"})
  void aConsumerWithAnInboxLearnsWhichServerAnswers(TestDatabases kind) throws Exception {
    InMemoryBroker broker = InMemoryBroker.named(name);
    try (DruidDataSource pool = kind.behindWall(kind.documentedWall())) {
      JdbcSchema.of(pool).create();
      JdbcGapStore gaps = JdbcGapStore.in(pool);
      try (JdbcInbox inbox = JdbcInbox.in(pool, name).open();
          Bowline bowline = Bowline.connect(broker.address())) {
        bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups(name));
        bowline.producer(name).open().send(Message.to("orders").text("an order")).join();
        bowline.consumer("orders", name).gapStore(gaps).start(inbox.handler((_, _) -> {}));
        Patience.until("it is acknowledged", () -> broker.unaccepted("orders", name) == 0);
      }
      Change none = new Change(gaps.claim(new GroupLane("orders", name, 0)), List.of());
      assertNotNull(gaps.verifyAndSaveAll(new Check(null, true), List.of(none)).server());
    }
  }

  @Test
  void ownTransactionsReadCommittedRowsAndLeaveTheLevelOfTheSession() throws SQLException {
    VersionFixture other = new VersionFixture(TestDatabases.MARIADB.pooled());
    String count = "select count(*) from " + other.table;
    try (DruidDataSource pool =
        TestDatabases.MARIADB.behindWall(TestDatabases.MARIADB.documentedWall())) {
      pool.setMaxActive(1);
      long added =
          new JdbcTransactionRunner(pool)
              .run(
                  "Counting",
                  transaction -> {
                    long before = transaction.queryLong(count);
                    other.sql("insert into " + other.table + " values ('d', '')");
                    return transaction.queryLong(count) - before;
                  });
      assertEquals(1, added);
      try (Connection next = pool.getConnection()) {
        assertEquals(Connection.TRANSACTION_REPEATABLE_READ, next.getTransactionIsolation());
      }
    }
  }

  @Test
  void aManagersTransactionIsLoweredUnlessItHasRunAStatement() throws SQLException {
    VersionFixture other = new VersionFixture(TestDatabases.MARIADB.pooled());
    String count = "select count(*) from " + other.table;
    try (DruidDataSource pool =
            TestDatabases.MARIADB.behindWall(TestDatabases.MARIADB.documentedWall());
        Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      Dialect dialect = Dialects.of(connection.getMetaData());
      TransactionTimeouts limits = TransactionTimeouts.ofHandler(Duration.ofSeconds(30));
      Transaction lowered = Transaction.joinManagedAtReadCommitted(connection, dialect, limits);
      long before = lowered.queryLong(count);
      other.sql("insert into " + other.table + " values ('d', '')");
      assertEquals(before + 1, lowered.queryLong(count));
      connection.commit();
      lowered.restoreSessionSettingsOrAbort();

      lowered.update("insert into " + other.table + " values ('uncommitted', '')");
      assertThrows(
          TransactionAlreadyOpen.class,
          () -> Transaction.joinManagedAtReadCommitted(connection, dialect, limits));
      connection.rollback();
      assertEquals(before + 1, lowered.queryLong(count));
      assertEquals(Connection.TRANSACTION_REPEATABLE_READ, connection.getTransactionIsolation());
    }
  }

  @Test
  void aRollbackBehindTheBackOfTheOutboxIsNoticed() throws SQLException {
    try (DruidDataSource pool =
        TestDatabases.MARIADB.behindWall(TestDatabases.MARIADB.documentedWall())) {
      JdbcSchema.of(pool).create();
      JdbcOutbox outbox = JdbcOutbox.in(pool, name);
      SQLException ended =
          assertThrows(
              SQLException.class,
              () ->
                  outbox.inTransaction(connection -> {
                    try (Statement unobserved =
                        connection.unwrap(DruidPooledConnection.class).createStatement()) {
                      unobserved.execute("rollback");
                    }
                    return outbox.append(
                        connection, Message.to("orders").text("without its change"));
                  }));
      assertEquals("40000", ended.getSQLState(), ended::toString);
      assertEquals(0, outbox.pending().rows());
    }
  }

  @Test
  void onPostgresqlTheDefaultWallIsRefusedWithItsOptions() {
    try (DruidDataSource pool = TestDatabases.POSTGRESQL.behindWall(new WallConfig())) {
      IllegalStateException refused =
          assertThrows(IllegalStateException.class, () -> JdbcOutbox.in(pool, name).pending());
      assertTrue(refused.toString().contains("multi-statement-allow=true"), refused::toString);
    }
  }
}
