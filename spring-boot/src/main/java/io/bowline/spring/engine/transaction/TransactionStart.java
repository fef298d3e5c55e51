// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.LevelSettingWork;
import io.bowline.jdbc.engine.sql.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.InvalidIsolationLevelException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives a transaction its isolation level. Spring would set the level of the session, which a
 * pooler in front of PostgreSQL shares with other clients. So there a statement sets it for the
 * transaction alone. A statement does so too where JPA keeps Spring from setting a level, as
 * Hibernate does if it releases connections after each transaction. Thread-safe.
 */
public final class TransactionStart {

  private final DataSource database;
  private final TransactionDefinition asked;
  private volatile @Nullable String product;
  private volatile boolean levelRefused;

  public TransactionStart(DataSource database, TransactionDefinition asked) {
    this.database = database;
    this.asked = asked;
  }

  /** Begins a transaction, which {@link #run} must follow. */
  public TransactionStatus begin(PlatformTransactionManager manager) throws SQLException {
    if (!isByStatement()) {
      try {
        return manager.getTransaction(asked);
      } catch (InvalidIsolationLevelException refused) {
        levelRefused = true;
      }
    }
    DefaultTransactionDefinition withoutLevel = new DefaultTransactionDefinition(asked);
    withoutLevel.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    return manager.getTransaction(withoutLevel);
  }

  /** Runs the work, and sets what {@link #begin} has left out before its first query. */
  public void run(Connection connection, ManagedTransactions.Work work) throws Exception {
    if (!isByStatement()) {
      work.in(connection);
      return;
    }
    // A manager may compare the current isolation level with that of a method that joins the
    // transaction.
    TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(
        asked.getIsolationLevel());
    if (isPostgresql() && work instanceof LevelSettingWork own) {
      own.in(connection, Dialects.POSTGRESQL.isolationStatement(connection, level()));
    } else {
      setLevel(connection);
      work.in(connection);
    }
  }

  /** Whether JPA has refused a level, as it does if it releases the connection with the commit. */
  boolean isLevelRefused() {
    return levelRefused;
  }

  private void setLevel(Connection connection) throws SQLException {
    if (!"H2".equals(product)) {
      try (Statement statement = connection.createStatement()) {
        statement.execute(
            Dialects.of(connection.getMetaData()).isolationStatement(connection, level()));
      }
    } else if (connection.getTransactionIsolation() != asked.getIsolationLevel()) {
      throw new IllegalStateException( // H2's statement would change the whole session
          "An inbox on H2 cannot run at %s, since JPA allows no isolation level. Remove hibernate.connection.handling_mode, or set that level on the data source"
              .formatted(level()));
    }
  }

  private String level() {
    return switch (asked.getIsolationLevel()) {
      case TransactionDefinition.ISOLATION_SERIALIZABLE -> "SERIALIZABLE";
      case TransactionDefinition.ISOLATION_REPEATABLE_READ -> "REPEATABLE READ";
      default -> "READ COMMITTED";
    };
  }

  private boolean isByStatement() throws SQLException {
    if (asked.getIsolationLevel() == TransactionDefinition.ISOLATION_DEFAULT) {
      return false;
    }
    if (product == null) {
      product = SpringConnections.product(database);
    }
    return levelRefused || isPostgresql();
  }

  private boolean isPostgresql() {
    return "PostgreSQL".equalsIgnoreCase(product);
  }
}
