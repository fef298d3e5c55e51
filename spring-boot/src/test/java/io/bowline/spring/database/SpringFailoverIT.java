// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxWork;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.spring.Shop;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import io.bowline.testkit.servers.Servers;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The only connection of a pool can only read, as after a failover, while a new one can write. */
@ParameterizedClass(name = "{0}, JPA: {1}")
@CsvSource({"PostgreSQL, false", "PostgreSQL, true", "MariaDB, false"})
final class SpringFailoverIT {
  private final String name = "failover-" + UUID.randomUUID();
  private final HikariDataSource pool = new HikariDataSource();
  private final LocalContainerEntityManagerFactoryBean entities =
      new LocalContainerEntityManagerFactoryBean();
  private final PlatformTransactionManager manager;

  SpringFailoverIT(String database, boolean jpa) {
    boolean postgres = database.equals("PostgreSQL");
    pool.setJdbcUrl((postgres ? Servers.postgres() : Servers.mariaDb()).address());
    pool.setMaximumPoolSize(1);
    JdbcSchema.of(pool).create();
    manager = jpa ? jpaTransactions() : new JdbcTransactionManager(pool);
    new JdbcTemplate(pool)
        .execute(
            postgres
                ? "set session characteristics as transaction read only"
                : "set session transaction read only");
  }

  private PlatformTransactionManager jpaTransactions() {
    entities.setDataSource(pool);
    entities.setPackagesToScan("io.bowline.none");
    entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    entities.afterPropertiesSet();
    return new JpaTransactionManager(Objects.requireNonNull(entities.getObject()));
  }

  @AfterEach
  void close() {
    entities.destroy();
    pool.close();
  }

  @Test
  void anInboxDiscardsTheConnection() throws Exception {
    Received message =
        Received.of(new Origin(Shop.TOPIC, 0, "0", "m"), "user-7", Map.of(), new byte[0]);
    try (JdbcInbox inbox =
        JdbcInbox.in(pool, name)
            .transactions(SpringTransactions.ofInbox(manager, pool))
            .purgeByHand()
            .open()) {
      Handler handler = inbox.handler((_, _) -> {});
      assertThrows(Postponed.class, () -> handler.handle(message));
      handler.handle(message);
    }
  }

  @Test
  void workOfAnOutboxDiscardsItAfterTheCallersRollback() throws Exception {
    JdbcOutbox outbox =
        JdbcOutbox.in(pool, name).transactions(PlatformTransactionRunner.ofOutbox(manager, pool));
    OutboxWork<String> append = c -> outbox.append(c, Message.to(Shop.TOPIC).text("100"));
    new TransactionTemplate(manager)
        .executeWithoutResult(status -> {
          assertThrows(SQLException.class, () -> outbox.inTransaction(append));
          status.setRollbackOnly();
        });
    outbox.inTransaction(append);
    assertEquals(1, outbox.pending().rows());
  }
}
