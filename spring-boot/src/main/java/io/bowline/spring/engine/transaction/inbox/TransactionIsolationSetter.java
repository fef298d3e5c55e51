// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.inbox;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.deferred.IsolationSettingWork;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionAlreadyOpen;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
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
 *
 * <p>On MariaDB and MySQL an inbox lowers the level of its own transaction, which saves switching
 * the session's level twice. Spring still sets it for the first transaction, which shows whether
 * JPA releases connections early, and for a manager that runs a statement at its begin.
 */
final class TransactionIsolationSetter {

  private final DataSource database;
  private final TransactionDefinition requestedDefinition;
  private final boolean choosesLevel;
  private volatile @Nullable PoolDefaults pool;
  private volatile boolean jpaRefusedIsolationLevel;
  private volatile boolean managerAcceptedIsolationLevel;
  private volatile boolean managerRunsStatementAtBegin;

  private record PoolDefaults(Dialect dialect, int isolation) {}

  /**
   * Creates the setter for transactions with this definition.
   *
   * @param choosesLevel false to leave the level alone. Otherwise a definition without a level gets
   *     that of the pool if it prevents lost updates, and else READ COMMITTED
   */
  TransactionIsolationSetter(
      DataSource database, TransactionDefinition requestedDefinition, boolean choosesLevel) {
    this.database = database;
    this.requestedDefinition = requestedDefinition;
    this.choosesLevel = choosesLevel;
  }

  /** The level of the definition, which may be {@code ISOLATION_DEFAULT}. */
  int requestedLevel() {
    return requestedDefinition.getIsolationLevel();
  }

  /** A setter for another level, which keeps what this one has learned. */
  TransactionIsolationSetter withLevel(int isolation) {
    DefaultTransactionDefinition definition = new DefaultTransactionDefinition(requestedDefinition);
    definition.setIsolationLevel(isolation);
    TransactionIsolationSetter other =
        new TransactionIsolationSetter(database, definition, choosesLevel);
    other.pool = pool;
    other.jpaRefusedIsolationLevel = jpaRefusedIsolationLevel;
    return other;
  }

  /** Whether the next transaction is begun without a level, which this work then sets. */
  boolean canLeaveLevelTo(ManagedTransactions.Work work) throws SQLException {
    return managerAcceptedIsolationLevel
        && !jpaRefusedIsolationLevel
        && !managerRunsStatementAtBegin
        && work instanceof IsolationSettingWork own
        && own.canLowerToReadCommitted()
        && level() == TransactionDefinition.ISOLATION_READ_COMMITTED
        && level() != readPoolDefaults().isolation;
  }

  /** Begins a transaction, which {@link #runAtIsolationLevel} must follow. */
  TransactionStatus begin(PlatformTransactionManager manager, boolean workSetsLevel)
      throws SQLException {
    DefaultTransactionDefinition definition = new DefaultTransactionDefinition(requestedDefinition);
    if (choosesLevel && !workSetsLevel && !needsIsolationStatement()) {
      try {
        definition.setIsolationLevel(level());
        TransactionStatus status = manager.getTransaction(definition);
        managerAcceptedIsolationLevel = true;
        return status;
      } catch (InvalidIsolationLevelException _) {
        jpaRefusedIsolationLevel = true;
      }
    }
    definition.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    return manager.getTransaction(definition);
  }

  /**
   * Runs the work, and sets the isolation level before its first query if {@link #begin} has not
   * done so.
   */
  void runAtIsolationLevel(
      Connection connection, ManagedTransactions.Work work, boolean workSetsLevel)
      throws Exception {
    if (choosesLevel) {
      // A manager may compare this level with that of a method that joins the transaction.
      TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(level());
      if (work instanceof IsolationSettingWork own) {
        own.recordIsolationLevel(level());
      }
    }
    if (workSetsLevel) {
      runAtReadCommitted(connection, (IsolationSettingWork) work);
    } else if (!needsIsolationStatement()) {
      work.in(connection);
    } else if (isPostgresql() && work instanceof IsolationSettingWork own) {
      own.in(
          connection,
          Dialects.POSTGRESQL
              .transactionControl()
              .isolationStatement(connection, isolationLevelSql()));
    } else {
      setIsolationByStatement(connection);
      work.in(connection);
    }
  }

  private void runAtReadCommitted(Connection connection, IsolationSettingWork work)
      throws Exception {
    try {
      work.inAtReadCommitted(connection);
    } catch (TransactionAlreadyOpen repeated) {
      managerRunsStatementAtBegin = true;
      throw repeated;
    }
  }

  /** Whether JPA has refused a level, as it does if it releases the connection with the commit. */
  boolean hasJpaRefusedIsolationLevel() {
    return jpaRefusedIsolationLevel;
  }

  private void setIsolationByStatement(Connection connection) throws SQLException {
    if (!readPoolDefaults().dialect.equals(Dialects.H2)) {
      try (Statement statement = connection.createStatement()) {
        statement.execute(
            Dialects.of(connection.getMetaData())
                .transactionControl()
                .isolationStatement(connection, isolationLevelSql()));
      }
    } else if (connection.getTransactionIsolation() != level()) {
      throw new IllegalStateException( // H2's statement would change the whole session
          "An inbox on H2 cannot run at %s, since JPA allows no isolation level. Remove hibernate.connection.handling_mode, or set that level on the data source"
              .formatted(isolationLevelSql()));
    }
  }

  private String isolationLevelSql() throws SQLException {
    return switch (level()) {
      case TransactionDefinition.ISOLATION_SERIALIZABLE -> "SERIALIZABLE";
      case TransactionDefinition.ISOLATION_REPEATABLE_READ -> "REPEATABLE READ";
      default -> "READ COMMITTED";
    };
  }

  private int level() throws SQLException {
    if (requestedDefinition.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT) {
      return requestedDefinition.getIsolationLevel();
    }
    PoolDefaults defaults = readPoolDefaults();
    if (!defaults.dialect.transactionControl().preventsLostUpdates(defaults.isolation)) {
      return TransactionDefinition.ISOLATION_READ_COMMITTED;
    }
    // H2's SNAPSHOT lies between these two, and Spring does not know it.
    return defaults.isolation == TransactionDefinition.ISOLATION_REPEATABLE_READ
        ? defaults.isolation
        : TransactionDefinition.ISOLATION_SERIALIZABLE;
  }

  private boolean needsIsolationStatement() throws SQLException {
    return choosesLevel && (jpaRefusedIsolationLevel || isPostgresql());
  }

  private boolean isPostgresql() throws SQLException {
    return readPoolDefaults().dialect.equals(Dialects.POSTGRESQL);
  }

  private PoolDefaults readPoolDefaults() throws SQLException {
    PoolDefaults known = pool;
    if (known == null) {
      known =
          SpringTransactionConnections.readMetadata(
              database,
              metaData ->
                  new PoolDefaults(
                      Dialects.of(metaData).forSession(metaData.getConnection()),
                      metaData.getConnection().getTransactionIsolation()));
      pool = known;
    }
    return known;
  }
}
