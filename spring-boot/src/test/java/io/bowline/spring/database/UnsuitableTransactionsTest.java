// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineJdbcAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** A combination that can never work fails the start; a database that is down does not. */
final class UnsuitableTransactionsTest {
  static class Jta {
    @Bean
    PlatformTransactionManager transactionManager() {
      return new JtaTransactionManager(Narayana.MANAGER);
    }
  }

  /** Like the manager of MongoDB, it knows no data source. */
  @SuppressWarnings("serial")
  static class OfDocuments extends AbstractPlatformTransactionManager {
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

  static class WithInbox {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void deduct(String id) {}
  }

  static class WithIsolation {
    @Transactional(isolation = Isolation.SERIALIZABLE)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void deduct(String id) {}
  }

  private static void assertRefused(Shop shop, String reason) {
    AssertionError refused = assertThrows(AssertionError.class, () -> shop.run(_ -> {}));
    String said = NestedExceptionUtils.getMostSpecificCause(refused).toString();
    assertTrue(said.contains(reason), said);
  }

  @Test
  void anInboxRefusesTheManagerOfAnotherKindOfDatabase() {
    assertRefused(
        new Shop(false).with(OfDocuments.class).with(WithInbox.class),
        "transactions of OfDocuments do not include the DataSource");
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  void anInboxRefusesJtaWithAPoolThatDoesNotEnlist(String autoCommit) {
    assertRefused(
        new Shop(false)
            .with(Jta.class)
            .with(WithInbox.class)
            .property("spring.datasource.hikari.auto-commit", autoCommit),
        "transactions of JtaTransactionManager do not include the DataSource");
  }

  @Test
  void anInboxRefusesAnIsolationThatJtaCannotSet() {
    assertRefused(new Shop(false).with(Jta.class).with(WithIsolation.class), "JTA cannot set");
  }

  @Test
  void aDatabaseThatIsDownIsNoReasonToRefuse() {
    DriverManagerDataSource down =
        new DriverManagerDataSource() {
          @Override
          public Connection getConnection() throws SQLException {
            throw new SQLTransientConnectionException("down", "08001");
          }
        };

    assertFalse(
        PlatformTransactionRunner.ofInbox(new Jta().transactionManager(), down)
            .probeIfManagerExcludesDatabase());
  }

  @Test
  @SuppressWarnings("serial")
  void aTrialWhoseRollbackFailsStillShowsThatTheManagerIsUnsuitable() {
    OfDocuments failing =
        new OfDocuments() {
          @Override
          protected void doRollback(DefaultTransactionStatus status) {
            throw new TransactionSystemException("failed by the test");
          }
        };
    DriverManagerDataSource database = new DriverManagerDataSource("jdbc:h2:mem:");

    assertTrue(
        PlatformTransactionRunner.ofInbox(failing, database).probeIfManagerExcludesDatabase());
  }

  @Test
  void anOutboxWithoutADataSourceFailsTheStart() {
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineJdbcAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=shop",
            "bowline.address=memory://" + UUID.randomUUID(),
            "bowline.outbox.name=trades")
        .run(context -> {
          String said = String.valueOf(context.getStartupFailure());
          assertTrue(said.contains("bowline.outbox.name is set, but there is no outbox"), said);
        });
  }
}
