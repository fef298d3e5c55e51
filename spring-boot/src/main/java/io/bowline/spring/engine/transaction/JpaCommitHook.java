// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import jakarta.persistence.EntityTransaction;
import jakarta.persistence.RollbackException;
import jakarta.transaction.Synchronization;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.Transaction;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the moment at which JPA has written all entities. Loaded only with JPA. Thread-safe. */
final class JpaCommitHook {
  private final JpaTransactionManager manager;

  private JpaCommitHook(JpaTransactionManager manager) {
    this.manager = manager;
  }

  /** Wraps a JPA transaction manager; returns null for any other manager. */
  static @Nullable JpaCommitHook of(Object manager) {
    return manager instanceof JpaTransactionManager jpa ? new JpaCommitHook(jpa) : null;
  }

  @Nullable DataSource database() {
    return manager.getDataSource();
  }

  private EntityTransaction currentTransaction() {
    Object holder = TransactionSynchronizationManager.getResource(manager.getResourceFactory());
    return ((EntityManagerHolder) Objects.requireNonNull(holder))
        .getEntityManager()
        .getTransaction();
  }

  boolean isHibernate() {
    return JpaSessions.HAS_HIBERNATE && currentTransaction() instanceof Transaction;
  }

  /** Runs a step in Hibernate's commit, after its flush and its increments of versions. */
  void runAfterLastWrite(Runnable step) {
    new BeforeCommitCallback(step).register(currentTransaction());
  }

  /**
   * What the flush of a failed commit has thrown, such as the exception of an entity's callback.
   */
  static RuntimeException unwrapFlushFailure(TransactionSystemException failure) {
    return failure.getCause() instanceof RollbackException rollback
            && rollback.getCause() instanceof RuntimeException ofFlush
        ? ofFlush
        : failure;
  }

  /**
   * Runs a step just before Hibernate commits. This class is loaded only if the application has
   * Hibernate.
   */
  private record BeforeCommitCallback(Runnable step) implements Synchronization {
    void register(EntityTransaction transaction) {
      ((Transaction) transaction).registerSynchronization(this);
    }

    @Override
    public void beforeCompletion() {
      step.run();
    }

    @Override
    public void afterCompletion(int status) {}
  }

  /**
   * Flushes for providers other than Hibernate, since JPA has no callback after the flush of a
   * commit. Fails with the exception that the commit would throw.
   */
  void flush(DefaultTransactionStatus status) {
    if (status.isGlobalRollbackOnly()) {
      return;
    }
    try {
      status.flush();
    } catch (DataAccessException translated) {
      throw translated;
    } catch (RuntimeException failure) {
      // Spring does not roll back after an exception of this type.
      currentTransaction().rollback();
      throw new TransactionSystemException(
          "Could not commit JPA transaction",
          new RollbackException("Error while committing the transaction", failure));
    }
  }
}
