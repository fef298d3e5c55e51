// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.engine.deferred.DeferredAppends;
import jakarta.persistence.EntityManager;
import jakarta.persistence.RollbackException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives each transaction of a JPA manager its {@link LateAppends}. A listener of the manager runs
 * after all callbacks of a transaction, so it also sees what those append. Loaded only with JPA.
 * Thread-safe.
 */
final class JpaCommits implements TransactionExecutionListener {
  private final JpaTransactionManager manager;

  private JpaCommits(JpaTransactionManager manager) {
    this.manager = manager;
  }

  /**
   * A JDBC manager does not join a transaction of JPA. It takes over its connection and commits
   * that, so the deferred messages must be written before.
   */
  private record Takeovers(DataSourceTransactionManager manager)
      implements TransactionExecutionListener {
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      Object bound = TransactionSynchronizationManager.getResource(manager.getResourceFactory());
      try {
        if (bound instanceof ConnectionHolder holder && holder.getConnectionHandle() != null) {
          if (transaction.isNewTransaction()) {
            SharedTransaction.refuseEarlyCommit();
          }
          DeferredAppends.finish(holder.getConnection());
        }
      } catch (SQLException failure) {
        throw AppendedMessages.translated("Writing the appended messages", failure);
      }
    }
  }

  /** Empty for a manager that is neither of JPA nor of JDBC. */
  static Optional<TransactionExecutionListener> of(Object manager) {
    if (manager instanceof DataSourceTransactionManager jdbc) {
      return Optional.of(new Takeovers(jdbc));
    }
    return manager instanceof JpaTransactionManager jpa
        ? Optional.of(new JpaCommits(jpa))
        : Optional.empty();
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    DataSource database = manager.getDataSource();
    if (failure == null
        && database != null
        && transaction instanceof DefaultTransactionStatus status
        && status.isNewTransaction()
        && status.isNewSynchronization()) {
      TransactionSynchronizationManager.registerSynchronization(
          new LateAppends(status, database, () -> flush(status)));
    }
  }

  @Override
  public void beforeCommit(TransactionExecution transaction) {
    LateAppends.current()
        .filter(appends -> appends.transaction.equals(transaction))
        .ifPresent(LateAppends::flushAndWrite);
  }

  /** Flushes only if the commit would, and fails with the exception that the commit would throw. */
  private void flush(DefaultTransactionStatus status) {
    Object holder = TransactionSynchronizationManager.getResource(manager.getResourceFactory());
    EntityManager entities =
        ((EntityManagerHolder) Objects.requireNonNull(holder)).getEntityManager();
    Object mode = entities.getProperties().get("org.hibernate.flushMode");
    if (status.isGlobalRollbackOnly() || "MANUAL".equals(String.valueOf(mode))) {
      return;
    }
    try {
      status.flush();
    } catch (DataAccessException translated) {
      throw translated;
    } catch (RuntimeException failure) {
      entities.getTransaction().rollback(); // Spring does not, after an exception of this type
      throw new TransactionSystemException(
          "Could not commit JPA transaction",
          new RollbackException("Error while committing the transaction", failure));
    }
  }
}
