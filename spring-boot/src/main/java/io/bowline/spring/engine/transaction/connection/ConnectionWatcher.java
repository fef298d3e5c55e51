// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.jdbc.engine.sql.runner.ScriptProbe;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.util.Date;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SmartDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Puts a {@link ConnectionWatch} on the connection of each writable transaction that a manager
 * begins. The bean of the pool stays as it is. This must be the manager's first listener, so that
 * no other code has seen the connection. Loaded only with Spring's JDBC. Thread-safe.
 */
public final class ConnectionWatcher implements TransactionExecutionListener {
  /** A subclass might keep the connection that it has taken. */
  private static final Set<Class<?>> KNOWN_JDBC_MANAGERS =
      Set.of(DataSourceTransactionManager.class, JdbcTransactionManager.class);

  private static final ThreadLocal<@Nullable Beginning> BEGINNING = new ThreadLocal<>();

  private final Object manager;
  private final Predicate<TransactionExecution> mayUseStores;
  private volatile @Nullable ProbedDatabase probed;

  private record Beginning(TransactionExecution transaction, boolean needsWatch) {}

  private record ProbedDatabase(DataSource database, ScriptProbe probe) {}

  /**
   * Creates the listener of one manager.
   *
   * @param mayUseStores whether a transaction may write to an outbox or an inbox
   */
  public ConnectionWatcher(Object manager, Predicate<TransactionExecution> mayUseStores) {
    this.manager = manager;
    this.mayUseStores = mayUseStores;
  }

  /**
   * Whether the transaction that the thread is beginning needs a watch; empty if it begins none.
   */
  static Optional<Boolean> beginsWatchedTransaction() {
    return Optional.ofNullable(BEGINNING.get()).map(Beginning::needsWatch);
  }

  /**
   * Other code may hold a connection that is shared, and Spring looks behind its own proxies. A
   * lazy proxy is the only way to its connection.
   */
  static boolean canWatch(DataSource database, Connection connection) {
    return !(database instanceof SmartDataSource)
        && (database instanceof LazyConnectionDataSourceProxy
            || !(connection instanceof ConnectionProxy));
  }

  static ConnectionWatch watch(Connection connection, ScriptProbe probe) {
    ConnectionWatch watch = new ConnectionWatch(connection, probe);
    watch.reportSavepointsTo(UnitOfWorkFinder::findOfFramework);
    return watch;
  }

  /** A connection that is bound already is not the manager's alone. */
  @Override
  public void beforeBegin(TransactionExecution transaction) {
    DataSource database = LocalTransaction.findDatabaseOf(manager);
    BEGINNING.set(
        new Beginning(
            transaction,
            database != null
                && transaction.isNewTransaction()
                && !transaction.isReadOnly()
                && !TransactionSynchronizationManager.hasResource(database)
                && mayUseStores.test(transaction)));
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    Beginning begun = BEGINNING.get();
    BEGINNING.set(null);
    if (failure == null
        && new Beginning(transaction, true).equals(begun)
        && KNOWN_JDBC_MANAGERS.contains(manager.getClass())
        && transaction instanceof DefaultTransactionStatus status
        && status.getTransaction() instanceof JdbcTransactionObjectSupport ofJdbc) {
      replaceHolder(ofJdbc, Objects.requireNonNull(LocalTransaction.findDatabaseOf(manager)));
    }
  }

  private void replaceHolder(JdbcTransactionObjectSupport transaction, DataSource database) {
    ConnectionHolder original = transaction.getConnectionHolder();
    if (!canWatch(database, original.getConnection())) {
      return;
    }
    ConnectionWatch watch = watch(original.getConnection(), probeOf(database));
    ConnectionHolder watched = new ConnectionHolder(watch.connection(), true);
    watched.setSynchronizedWithTransaction(true);
    Date deadline = original.getDeadline();
    if (deadline != null) {
      watched.setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
    transaction.setConnectionHolder(watched);
    TransactionSynchronizationManager.unbindResource(database);
    TransactionSynchronizationManager.bindResource(database, watched);
  }

  private ScriptProbe probeOf(DataSource database) {
    ProbedDatabase known = probed;
    if (known == null || !known.database.equals(database)) {
      known = new ProbedDatabase(database, ScriptProbe.inBackground(database));
      probed = known;
    }
    return known.probe;
  }
}
