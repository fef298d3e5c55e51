// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.IsolationSettingWork;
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
public final class TransactionIsolationSetter {

  private final DataSource database;
  private final TransactionDefinition requestedDefinition;
  private volatile @Nullable String databaseProduct;
  private volatile boolean jpaRefusedIsolationLevel;

  public TransactionIsolationSetter(
      DataSource database, TransactionDefinition requestedDefinition) {
    this.database = database;
    this.requestedDefinition = requestedDefinition;
  }

  /** Begins a transaction, which {@link #runAtIsolationLevel} must follow. */
  public TransactionStatus begin(PlatformTransactionManager manager) throws SQLException {
    if (!needsIsolationStatement()) {
      try {
        return manager.getTransaction(requestedDefinition);
      } catch (InvalidIsolationLevelException refused) {
        jpaRefusedIsolationLevel = true;
      }
    }
    DefaultTransactionDefinition withoutLevel =
        new DefaultTransactionDefinition(requestedDefinition);
    withoutLevel.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    return manager.getTransaction(withoutLevel);
  }

  /**
   * Runs the work, and sets the isolation level before its first query if {@link #begin} has not
   * done so.
   */
  public void runAtIsolationLevel(Connection connection, ManagedTransactions.Work work)
      throws Exception {
    if (!needsIsolationStatement()) {
      work.in(connection);
      return;
    }
    // A manager may compare the current isolation level with that of a method that joins the
    // transaction.
    TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(
        requestedDefinition.getIsolationLevel());
    if (isPostgresql() && work instanceof IsolationSettingWork own) {
      own.in(connection, Dialects.POSTGRESQL.isolationStatement(connection, isolationLevelSql()));
    } else {
      setIsolationByStatement(connection);
      work.in(connection);
    }
  }

  /** Whether JPA has refused a level, as it does if it releases the connection with the commit. */
  boolean hasJpaRefusedIsolationLevel() {
    return jpaRefusedIsolationLevel;
  }

  private void setIsolationByStatement(Connection connection) throws SQLException {
    if (!"H2".equals(databaseProduct)) {
      try (Statement statement = connection.createStatement()) {
        statement.execute(
            Dialects.of(connection.getMetaData())
                .isolationStatement(connection, isolationLevelSql()));
      }
    } else if (connection.getTransactionIsolation() != requestedDefinition.getIsolationLevel()) {
      throw new IllegalStateException( // H2's statement would change the whole session
          "An inbox on H2 cannot run at %s, since JPA allows no isolation level. Remove hibernate.connection.handling_mode, or set that level on the data source"
              .formatted(isolationLevelSql()));
    }
  }

  private String isolationLevelSql() {
    return switch (requestedDefinition.getIsolationLevel()) {
      case TransactionDefinition.ISOLATION_SERIALIZABLE -> "SERIALIZABLE";
      case TransactionDefinition.ISOLATION_REPEATABLE_READ -> "REPEATABLE READ";
      default -> "READ COMMITTED";
    };
  }

  private boolean needsIsolationStatement() throws SQLException {
    if (requestedDefinition.getIsolationLevel() == TransactionDefinition.ISOLATION_DEFAULT) {
      return false;
    }
    if (databaseProduct == null) {
      databaseProduct = SpringTransactionConnections.readProductName(database);
    }
    return jpaRefusedIsolationLevel || isPostgresql();
  }

  private boolean isPostgresql() {
    return "PostgreSQL".equalsIgnoreCase(databaseProduct);
  }
}
