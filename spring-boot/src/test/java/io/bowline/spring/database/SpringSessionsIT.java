// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.spring.BowlineProperties.CreateTables;
import io.bowline.spring.Shop;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The starter leaves the sessions of the application's pool as they were. */
final class SpringSessionsIT {
  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate jdbc = new JdbcTemplate(pool);
  private final List<String> seen = new ArrayList<>();

  SpringSessionsIT() {
    pool.setMaximumPoolSize(1);
  }

  @AfterEach
  void close() {
    pool.close();
  }

  /** A pooler would pass a level of the session on to other clients. */
  @ParameterizedTest
  @CsvSource({
    "serializable, READ_COMMITTED, read committed",
    "read committed, SERIALIZABLE, serializable"
  })
  void onPostgresqlOnlyTheTransactionHasTheLevel(String usual, Isolation asked, String used)
      throws Exception {
    pool.setJdbcUrl(Servers.postgres().address());
    pool.setConnectionInitSql("set default_transaction_isolation = '" + usual + "'");

    handle(
        asked,
        () -> {
          ask("show transaction_isolation");
          ask("show default_transaction_isolation");
          ask("show idle_in_transaction_session_timeout");
        });

    assertEquals(List.of(used, usual, "30s"), seen);
  }

  @Test
  void onMariaDbTheIdleLimitLastsUntilTheTransactionHasEnded() throws Exception {
    pool.setJdbcUrl(Servers.mariaDb().address());
    pool.setConnectionInitSql("set wait_timeout = 777");
    String limit = "select @@wait_timeout";
    TransactionSynchronization lastStep =
        new TransactionSynchronization() {
          @Override
          public void beforeCompletion() {
            ask(limit);
          }
        };

    handle(
        Isolation.READ_COMMITTED,
        () -> TransactionSynchronizationManager.registerSynchronization(lastStep));
    ask(limit);
    assertThrows(
        DataAccessException.class, () -> handle(Isolation.READ_COMMITTED, () -> ask("nonsense")));
    ask(limit);

    assertEquals(List.of("30", "777", "777"), seen);
  }

  @Test
  void theStartKeepsSettingsThatThePoolHasNotCommitted() {
    pool.setJdbcUrl(Servers.postgres().address());
    pool.setAutoCommit(false);
    pool.setConnectionInitSql("set time zone 'Asia/Tokyo'");

    new BowlineTableCreator(CreateTables.EMBEDDED, List.of()).createIfConfigured(pool);

    ask("show timezone");
    assertEquals(List.of("Asia/Tokyo"), seen);
  }

  private void ask(String question) {
    seen.add(jdbc.queryForObject(question, String.class));
  }

  private void handle(Isolation isolation, Runnable handler) throws Exception {
    JdbcSchema.of(pool).create();
    PlatformTransactionRunner transactions =
        PlatformTransactionRunner.ofInbox(new DataSourceTransactionManager(pool), pool)
            .withIsolationAndTimeout(
                isolation.value(), TransactionDefinition.TIMEOUT_DEFAULT, _ -> {});
    Received message =
        Received.of(new Received.Origin(Shop.TOPIC, 0, "0", "m"), "user-7", Map.of(), new byte[0]);
    try (JdbcInbox inbox =
        JdbcInbox.in(pool, "sessions-" + UUID.randomUUID())
            .transactions(transactions)
            .purgeByHand()
            .open()) {
      inbox.handler((_, _) -> handler.run()).handle(message);
    }
  }
}
