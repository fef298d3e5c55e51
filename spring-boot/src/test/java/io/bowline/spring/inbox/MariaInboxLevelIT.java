// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.spring.SpringTransactions;
import io.bowline.testkit.servers.Servers;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** An inbox in Spring's transactions on MariaDB lowers the level of its own transaction alone. */
@ParameterizedClass(name = "driver {0}")
@ValueSource(strings = {"mariadb", "mysql"})
final class MariaInboxLevelIT {
  private final String table = "effect_" + UUID.randomUUID().toString().replace("-", "");
  private final JdbcTemplate other =
      new JdbcTemplate(new DriverManagerDataSource(Servers.mariaDb().address()));
  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate jdbc = new JdbcTemplate(pool);
  private final boolean batchesStatements;

  MariaInboxLevelIT(String driver) {
    batchesStatements = driver.equals("mariadb");
    pool.setJdbcUrl(
        Servers.mariaDb()
                .address()
                .replace("mariadb", driver)
                .replace("=disable", batchesStatements ? "=disable" : "=DISABLED")
            + (batchesStatements ? "&socketFactory=" + CountedSockets.class.getName() : ""));
    pool.setMaximumPoolSize(1);
    pool.setConnectionInitSql("set wait_timeout = 777");
    JdbcSchema.of(pool).create();
    other.execute("create table " + table + " (name text)");
  }

  private JdbcInbox open(JdbcTransactionManager manager) {
    return JdbcInbox.in(pool, table)
        .transactions(SpringTransactions.ofInbox(manager, pool))
        .purgeByHand()
        .open();
  }

  private static Received message(String id) {
    return Received.of(new Received.Origin("orders", 0, "0", id), "user-7", Map.of(), new byte[0]);
  }

  private void insert(JdbcTemplate database, String name) {
    database.update("insert into " + table + " values (?)", name);
  }

  private List<String> names(JdbcTemplate database) {
    return database.queryForList(
        "select name from " + table + " where name <> 'other' order by 1", String.class);
  }

  /** Whether the current transaction sees what another one commits meanwhile. */
  private boolean readsCommitted() {
    String count = "select count(*) from " + table;
    List<Long> before = jdbc.queryForList(count, Long.class);
    insert(other, "other");
    return !before.equals(jdbc.queryForList(count, Long.class));
  }

  private void assertConnectionIsAsItCame() {
    assertEquals(
        false,
        new TransactionTemplate(new JdbcTransactionManager(pool)).execute(_ -> readsCommitted()));
    assertEquals(777, jdbc.queryForObject("select @@wait_timeout", Integer.class));
  }

  @Test
  void theHandlerReadsCommittedRowsWhileTheSessionKeepsItsLevel() throws Exception {
    List<Object> seen = new ArrayList<>();
    try (JdbcInbox inbox = open(new JdbcTransactionManager(pool))) {
      inbox.handler((_, _) -> {}).handle(message("first"));
      for (String id : List.of("later", "later")) {
        inbox
            .handler((_, connection) -> {
              seen.add(readsCommitted());
              seen.add(connection.getTransactionIsolation());
              seen.add(DataSourceUtils.getConnection(pool).getTransactionIsolation());
            })
            .handle(message(id));
        assertConnectionIsAsItCame();
      }
    }
    assertEquals(
        List.of(
            true, Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ),
        seen);
  }

  @Test
  void withoutAWatchAMessageWithOneStatementTakesEightRoundTrips() throws Exception {
    assumeTrue(batchesStatements, "MySQL's driver sends each statement by itself");
    try (JdbcInbox inbox = open(new JdbcTransactionManager(pool))) {
      InboxHandler handler = (message, _) -> insert(jdbc, message.id());
      inbox.handler(handler).handle(message("first"));
      // The pool tests a connection that has rested, which a busy machine can cause at any time.
      int fewest = Integer.MAX_VALUE;
      for (int i = 0; i < 10; i++) {
        int before = CountedSockets.roundTrips();
        inbox.handler(handler).handle(message("m" + i));
        fewest = Math.min(fewest, CountedSockets.roundTrips() - before);
      }
      assertEquals(8, fewest);
    }
  }

  /** The failure is not the server's, since after that the driver would send its rollback. */
  @Test
  void aTransactionThatFailsBeforeItsFirstRowLeavesNoLevel() throws Exception {
    AtomicBoolean failing = new AtomicBoolean();
    DataSource faulty =
        new DelegatingDataSource(pool) {
          @Override
          public Connection getConnection() throws SQLException {
            return failingToPrepare(super.getConnection(), failing);
          }
        };
    try (JdbcInbox inbox =
        JdbcInbox.in(faulty, table)
            .transactions(SpringTransactions.ofInbox(new JdbcTransactionManager(faulty), faulty))
            .purgeByHand()
            .open()) {
      inbox.handler((_, _) -> {}).handle(message("first"));
      failing.set(true);
      assertThrows(Postponed.class, () -> inbox.handler((_, _) -> {}).handle(message("m")));
      assertConnectionIsAsItCame();
    }
  }

  private static Connection failingToPrepare(Connection real, AtomicBoolean failing) {
    return (Connection)
        Proxy.newProxyInstance(
            MariaInboxLevelIT.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (_, method, arguments) -> {
              if (failing.get() && method.getName().equals("prepareStatement")) {
                throw new SQLException("failed by the test");
              }
              return AopUtils.invokeJoinpointUsingReflection(real, method, arguments);
            });
  }

  @Test
  void whatAManagerWritesAtItsBeginSharesTheFateOfTheHandler() throws Exception {
    AtomicInteger begins = new AtomicInteger();
    JdbcTransactionManager writing =
        new JdbcTransactionManager(pool) {
          private static final long serialVersionUID = 1;

          @Override
          protected void prepareTransactionalConnection(
              Connection connection, TransactionDefinition definition) throws SQLException {
            begins.incrementAndGet();
            try (Statement statement = connection.createStatement()) {
              statement.execute("insert into " + table + " values ('begun')");
            }
          }
        };
    List<Boolean> levels = new ArrayList<>();
    InboxHandler handler =
        (message, _) -> {
          levels.add(readsCommitted());
          if (message.id().equals("failing")) {
            throw new IllegalStateException("failed by the test");
          }
        };
    try (JdbcInbox inbox = open(writing)) {
      inbox.handler(handler).handle(message("first"));
      assertThrows(
          IllegalStateException.class, () -> inbox.handler(handler).handle(message("failing")));
      assertEquals(List.of("begun"), names(other));
      inbox.handler(handler).handle(message("last"));
    }
    assertEquals(List.of("begun", "begun"), names(other));
    assertEquals(List.of(true, true, true), levels);
    assertEquals(4, begins.get(), "one transaction was repeated");
    assertConnectionIsAsItCame();
  }
}
