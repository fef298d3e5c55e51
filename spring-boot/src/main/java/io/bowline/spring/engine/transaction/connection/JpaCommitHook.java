// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import jakarta.persistence.RollbackException;
import java.lang.reflect.Method;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.transaction.spi.TransactionCoordinator;
import org.hibernate.resource.transaction.spi.TransactionObserver;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaSystemException;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ReflectionUtils;

/** Finds the moment at which JPA has written all entities. Loaded only with JPA. Thread-safe. */
public record JpaCommitHook(ResourceTransactionManager manager) {
  /** Wraps a transaction manager of JPA or Hibernate; returns null for any other. */
  static @Nullable JpaCommitHook of(Object manager) {
    return manager instanceof ResourceTransactionManager ofResource
            && ofResource.getResourceFactory() instanceof EntityManagerFactory
        ? new JpaCommitHook(ofResource)
        : null;
  }

  /** HibernateTransactionManager is not named, since Spring 7 moved it. */
  @Nullable DataSource database() {
    if (manager instanceof JpaTransactionManager jpa) {
      return jpa.getDataSource();
    }
    Method getter = ReflectionUtils.findMethod(manager.getClass(), "getDataSource");
    if (getter == null) {
      return null;
    }
    ReflectionUtils.makeAccessible(getter);
    return ReflectionUtils.invokeMethod(getter, manager) instanceof DataSource database
        ? (DataSource) TransactionSynchronizationUtils.unwrapResourceIfNecessary(database)
        : null;
  }

  /**
   * Runs a step in Hibernate's commit, after its flush and its increments of versions. Other
   * providers have no such callback, so there it runs now.
   *
   * @param needsFlush whether those providers must write their changes first
   */
  public void runAfterLastWrite(
      DefaultTransactionStatus status, boolean needsFlush, Runnable step) {
    Object holder = TransactionSynchronizationManager.getResource(manager.getResourceFactory());
    EntityManager entities =
        ((EntityManagerHolder) Objects.requireNonNull(holder)).getEntityManager();
    if (JpaSessions.HAS_HIBERNATE && CommitObserver.tryRegister(entities, step)) {
      return;
    }
    if (needsFlush && !status.isGlobalRollbackOnly()) {
      flush(status, entities);
    }
    step.run();
  }

  /** Flushes, and fails with the exception that the commit would throw. */
  private static void flush(DefaultTransactionStatus status, EntityManager entities) {
    try {
      status.flush();
    } catch (RuntimeException failure) {
      if (failure instanceof DataAccessException && !(failure instanceof JpaSystemException)) {
        throw failure;
      }
      // Spring does not roll back after an exception of this type.
      entities.getTransaction().rollback();
      Throwable ofProvider = failure;
      while ((ofProvider instanceof JpaSystemException
              || ofProvider.getClass() == PersistenceException.class)
          && ofProvider.getCause() != null) {
        ofProvider = ofProvider.getCause();
      }
      throw new TransactionSystemException(
          "Could not commit JPA transaction",
          new RollbackException("Error while committing the transaction", ofProvider));
    }
  }

  /**
   * What the flush of a failed commit has thrown, such as the exception of an entity's callback.
   */
  public static RuntimeException unwrapFlushFailure(TransactionSystemException failure) {
    return failure.getCause() instanceof RollbackException rollback
            && rollback.getCause() instanceof RuntimeException ofFlush
        ? ofFlush
        : failure;
  }

  /**
   * Runs a step just before Hibernate commits. With a {@code Synchronization}, Hibernate would log
   * each conflict as an error. Loaded only with Hibernate.
   */
  private record CommitObserver(TransactionCoordinator transaction, Runnable step)
      implements TransactionObserver {
    static boolean tryRegister(EntityManager entities, Runnable step) {
      if (!(entities.getDelegate() instanceof SessionImplementor session)) {
        return false;
      }
      TransactionCoordinator transaction = session.getTransactionCoordinator();
      transaction.addObserver(new CommitObserver(transaction, step));
      return true;
    }

    /** The session has begun its next transaction, as it may with open-in-view. */
    @Override
    public void afterBegin() {
      transaction.removeObserver(this);
    }

    @Override
    public void beforeCompletion() {
      step.run();
    }

    @Override
    public void afterCompletion(boolean successful, boolean delayed) {}
  }
}
