// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives a transaction its isolation level. Spring would set the level of the session, which a
 * pooler in front of PostgreSQL shares with other clients. So there a statement sets it for the
 * transaction alone. Thread-safe.
 */
public final class TransactionStart {
  private final DataSource database;
  private final TransactionDefinition asked;
  private volatile @Nullable Boolean byStatement;

  public TransactionStart(DataSource database, TransactionDefinition asked) {
    this.database = database;
    this.asked = asked;
  }

  /** What to ask the transaction manager for. */
  public TransactionDefinition definition() throws SQLException {
    if (!isByStatement()) {
      return asked;
    }
    DefaultTransactionDefinition withoutLevel = new DefaultTransactionDefinition(asked);
    withoutLevel.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    return withoutLevel;
  }

  /** Sets what {@link #definition} has left out, before the first query of the transaction. */
  public void complete(Connection connection) throws SQLException {
    if (isByStatement()) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("SET TRANSACTION ISOLATION LEVEL " + level());
      }
      // A manager may compare it with the level of a method that joins the transaction.
      TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(
          asked.getIsolationLevel());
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
    Boolean known = byStatement;
    if (known == null) {
      known =
          asked.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT
              && SpringConnections.isPostgresql(database);
      byStatement = known;
    }
    return known;
  }
}
