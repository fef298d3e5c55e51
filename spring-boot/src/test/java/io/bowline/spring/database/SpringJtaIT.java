// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.agroal.api.AgroalDataSource;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

/** A service with {@link JtaTransactionManager}, on real databases. */
final class SpringJtaIT {
  private static final String DEAD = "beans.dead";

  static class Jta {
    @Bean
    AgroalDataSource dataSource(Environment environment) throws SQLException {
      return Narayana.pool(
          environment.getRequiredProperty("test.address"),
          environment.getRequiredProperty("test.driver"),
          environment.getProperty("test.auto-commit", Boolean.class, true));
    }

    @Bean
    JtaTransactionManager transactionManager() {
      return new JtaTransactionManager(Narayana.MANAGER);
    }
  }

  /** Stands for the manager of MongoDB or of Kafka. */
  @SuppressWarnings("serial")
  private static final class WithoutJdbc extends AbstractPlatformTransactionManager {
    @Override
    protected Object doGetTransaction() {
      return new Object();
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  static class Deducting {
    private final Set<String> failed = ConcurrentHashMap.newKeySet();
    private final Shop.Trades trades;

    Deducting(Shop.Trades trades) {
      this.trades = trades;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, deadLetters = DEAD)
    void deduct(String id) throws IOException {
      trades.store(id);
      if (id.equals("checked") && failed.add(id)) {
        throw new IOException("planned");
      }
      if (id.equals("caught")) {
        assertThrows(RuntimeException.class, () -> trades.store(id));
      }
    }
  }

  /** The address of a new schema without tables. */
  private static String empty(boolean postgresql) {
    String name = "jta_" + UUID.randomUUID().toString().replace('-', '_');
    String server = (postgresql ? Servers.postgres() : Servers.mariaDb()).address();
    new JdbcTemplate(new DriverManagerDataSource(server)).execute("create schema " + name);
    return postgresql
        ? server + "&currentSchema=" + name
        : server.replaceFirst("(//[^/]+/)[^?]*", "$1" + name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"org.postgresql.Driver", "org.mariadb.jdbc.Driver"})
  void committedMessagesAreSentAndTakeEffectOnce(String driver) {
    boolean postgresql = driver.contains("postgresql");
    Shop shop =
        new Shop(false)
            .with(Jta.class)
            .with(Deducting.class)
            .property("test.driver", driver)
            .property("test.address", empty(postgresql))
            .property("bowline.create-tables", "always")
            .property("bowline.topics[0].dead-letters", DEAD)
            .property("bowline.listener.retry.attempts", "2")
            .property("bowline.listener.retry.backoff", "1ms");
    shop.run(context -> {
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      JdbcOutbox rows = context.getBean(JdbcOutbox.class);
      TransactionTemplate transactions =
          new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
      transactions.executeWithoutResult(status -> {
        outbox.append(Shop.TOPIC, "anna", "rolled back");
        assertEquals(0, rows.pending().rows());
        status.setRollbackOnly();
      });
      transactions.executeWithoutResult(_ ->
          List.of("plain", "checked", "caught")
              .forEach(id -> outbox.append(Shop.TOPIC, "anna", id)));

      Patience.until("the last one is dead", () -> !shop.broker.stored(DEAD).isEmpty());
      JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
      assertEquals(
          List.of("checked", "plain"),
          jdbc.queryForList("select id from trade order by id", String.class));
      assertEquals(3, shop.broker.stored(Shop.TOPIC).size());
    });
  }

  /** Without auto-commit, a connection outside JTA looks like an enlisted one. */
  @Test
  void anAppendInTheTransactionOfAnotherManagerIsRefused() {
    Shop shop =
        new Shop(false)
            .with(Jta.class)
            .property("test.driver", "org.mariadb.jdbc.Driver")
            .property("test.address", empty(false))
            .property("test.auto-commit", "false")
            .property("bowline.create-tables", "always");
    shop.run(context -> {
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(_ -> outbox.append(Shop.TOPIC, "anna", "committed"));

      TransactionTemplate other = new TransactionTemplate(new WithoutJdbc());
      Exception refused =
          assertThrows(
              IllegalStateException.class,
              () -> other.executeWithoutResult(_ -> outbox.append(Shop.TOPIC, "anna", "lost")));
      assertTrue(refused.toString().contains("not one of the data source"), refused::toString);
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aConnectionGoesBackWithItsLimits(boolean commit) throws Exception {
    try (AgroalDataSource pool = Narayana.pool(empty(false), "org.mariadb.jdbc.Driver");
        JdbcInbox inbox =
            JdbcInbox.in(pool, "beans")
                .transactions(
                    SpringTransactions.ofInbox(new JtaTransactionManager(Narayana.MANAGER), pool))
                .purgeByHand()
                .open()) {
      JdbcSchema.of(pool).create();
      Handler handler = inbox.handler((_, _) -> {});
      handler.handle(message("first")); // the pool replaces its connection after this one
      if (commit) {
        handler.handle(message("second"));
      } else {
        Handler failing =
            inbox.handler((_, _) -> {
              throw new IOException("planned");
            });
        assertThrows(IOException.class, () -> failing.handle(message("second")));
      }

      try (Connection connection = pool.getConnection()) {
        assertEquals(0, connection.getNetworkTimeout());
      }
      assertEquals(
          true,
          new JdbcTemplate(pool)
              .queryForObject(
                  "select @@session.wait_timeout = @@global.wait_timeout", Boolean.class));
    }
  }

  private static Received message(String id) {
    return Received.of(new Received.Origin(Shop.TOPIC, 0, "0", id), null, Map.of(), new byte[0]);
  }
}
