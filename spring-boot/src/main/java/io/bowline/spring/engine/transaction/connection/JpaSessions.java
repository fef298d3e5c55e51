// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.CacheStoreMode;
import jakarta.persistence.EntityManager;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.Map;
import org.hibernate.LockMode;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Inspects and resets the JPA sessions of the current transaction. Loaded only with JPA. */
public final class JpaSessions {
  static final boolean HAS_HIBERNATE =
      ClassUtils.isPresent("org.hibernate.Session", JpaSessions.class.getClassLoader());

  private JpaSessions() {}

  /** Detaches the entities of the current transaction, which must have been flushed. */
  public static void detachAllEntities() {
    currentEntityManagers()
        .forEach(entities -> {
          if (HAS_HIBERNATE) {
            HibernateSessions.enforceOptimisticLocks(entities);
          }
          entities.clear();
        });
  }

  /**
   * Keeps the sessions from using the second-level cache. It would keep a row that one message has
   * written and another has read, also after a rollback. Changes still invalidate its entries.
   */
  public static void bypassSecondLevelCache() {
    currentEntityManagers()
        .forEach(entities -> {
          entities.setProperty("jakarta.persistence.cache.storeMode", CacheStoreMode.BYPASS);
          entities.setProperty("jakarta.persistence.cache.retrieveMode", CacheRetrieveMode.BYPASS);
        });
  }

  /**
   * Whether a session manages entities, which it may write later; assumed for providers but
   * Hibernate.
   */
  static boolean hasEntities() {
    return currentEntityManagers().stream()
        .anyMatch(entities -> !HAS_HIBERNATE || HibernateSessions.hasEntities(entities));
  }

  /** Whether a session has changes in memory; assumed for providers but Hibernate. */
  static boolean hasUnwrittenChanges() {
    return currentEntityManagers().stream()
        .anyMatch(entities -> !HAS_HIBERNATE || HibernateSessions.hasUnwrittenChanges(entities));
  }

  /** Has the sessions report each statement that they prepare; false if one cannot. */
  static boolean watchStatements(Runnable listener) {
    return HAS_HIBERNATE
        && currentEntityManagers().stream()
            .allMatch(entities -> HibernateSessions.watchStatements(entities, listener));
  }

  /** Whether a session of Hibernate whose transaction has ended has changes to write. */
  public static boolean hasChangesAfterTheEnd() {
    return HAS_HIBERNATE && haveTransactionsEnded() && hasUnwrittenChanges();
  }

  /** Whether the thread has sessions, and all of them have committed or rolled back. */
  static boolean haveTransactionsEnded() {
    List<EntityManager> sessions = currentEntityManagers();
    try {
      return !sessions.isEmpty()
          && sessions.stream().noneMatch(entities -> entities.getTransaction().isActive());
    } catch (IllegalStateException _) {
      return false;
    }
  }

  private static List<EntityManager> currentEntityManagers() {
    return TransactionSynchronizationManager.getResourceMap().values().stream()
        .filter(EntityManagerHolder.class::isInstance)
        .map(holder -> ((EntityManagerHolder) holder).getEntityManager())
        .toList();
  }

  /**
   * Holds the code that uses Hibernate's classes. It is loaded only if the application has
   * Hibernate.
   */
  private static final class HibernateSessions {
    static boolean hasEntities(EntityManager entities) {
      return !(entities.getDelegate() instanceof Session session)
          || session.getStatistics().getEntityCount() > 0;
    }

    static boolean hasUnwrittenChanges(EntityManager entities) {
      try {
        return !(entities.getDelegate() instanceof SessionImplementor session)
            || session.getPersistenceContext().isFlushing()
            || session.isDirty();
      } catch (RuntimeException _) {
        return true;
      }
    }

    static boolean watchStatements(EntityManager entities, Runnable listener) {
      if (!(entities.getDelegate() instanceof Session session)) {
        return false;
      }
      session.addEventListeners(
          new SessionEventListener() {
            @Override
            public void jdbcPrepareStatementStart() {
              listener.run();
            }
          });
      return true;
    }

    /**
     * Hibernate checks optimistic locks at the commit, and skips those of detached entities. A
     * pessimistic lock makes the same check at once, and its result holds until the commit.
     */
    static void enforceOptimisticLocks(EntityManager entities) {
      if (!(entities.getDelegate() instanceof SessionImplementor session)) {
        return;
      }
      for (Map.Entry<Object, EntityEntry> one :
          session.getPersistenceContext().reentrantSafeEntityEntries()) {
        LockMode mode = one.getValue().getLockMode();
        if (mode == LockMode.OPTIMISTIC) {
          entities.lock(one.getKey(), LockModeType.PESSIMISTIC_READ);
        } else if (mode == LockMode.OPTIMISTIC_FORCE_INCREMENT) {
          entities.lock(one.getKey(), LockModeType.PESSIMISTIC_FORCE_INCREMENT);
        }
      }
    }
  }
}
