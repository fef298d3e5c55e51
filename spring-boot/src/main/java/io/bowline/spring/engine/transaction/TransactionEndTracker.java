// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Knows whether the transaction of this thread has ended. Spring reports it as active, and lets
 * others join it, until its last callback has returned. Listens to each transaction manager that is
 * a bean. Thread-safe.
 */
public final class TransactionEndTracker implements BeanPostProcessor {
  /**
   * The end of the error message for an append after its transaction has ended. It follows the word
   * "since".
   */
  public static final String ALREADY_ENDED_MESSAGE =
      "the transaction has already been committed or rolled back. Append before that, as in"
          + " a @TransactionalEventListener(phase = BEFORE_COMMIT)";

  static final boolean HAS_JPA =
      Stream.of("jakarta.persistence.EntityManager", "org.springframework.orm.jpa.JpaDialect")
          .allMatch(
              type -> ClassUtils.isPresent(type, TransactionEndTracker.class.getClassLoader()));

  private static final boolean HAS_JDBC =
      ClassUtils.isPresent(
          "org.springframework.jdbc.datasource.ConnectionHolder",
          TransactionEndTracker.class.getClassLoader());

  private static final ThreadLocal<@Nullable TrackedTransaction> INNERMOST_TRANSACTION =
      new ThreadLocal<>();

  private final AppendDeferralPolicy deferralPolicy;

  public TransactionEndTracker(AppendDeferralPolicy deferralPolicy) {
    this.deferralPolicy = deferralPolicy;
  }

  /** Whether the thread is in a callback after the commit or rollback of its transaction. */
  public static boolean hasCurrentTransactionEnded() {
    TrackedTransaction current = findInnermostOpen();
    // The check of Spring's synchronization also works for a manager that is no bean, but not
    // in all callbacks.
    return (current != null && current.ended)
        || (TransactionSynchronizationManager.isActualTransactionActive()
            && !TransactionSynchronizationManager.isSynchronizationActive());
  }

  /**
   * Finds the innermost open transaction of this thread, or null. Completed ones are skipped, since
   * Spring calls no listener after some failures.
   */
  private static @Nullable TrackedTransaction findInnermostOpen() {
    TrackedTransaction found = INNERMOST_TRANSACTION.get();
    while (found != null && found.transaction.isCompleted()) {
      found = found.enclosing;
    }
    return found;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof PlatformTransactionManager
        && bean instanceof ConfigurableTransactionManager manager) {
      // The list of listeners is copied, since the application may have set one that cannot be
      // changed.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(0, new TransactionBoundaryListener());
      if (HAS_JDBC) {
        listeners.add(new DeferredAppendCommitListener(manager, deferralPolicy));
      }
      manager.setTransactionExecutionListeners(listeners);
    } else if (HAS_JPA && HAS_JDBC && bean instanceof JdbcOutbox outbox) {
      // The application may write to this outbox directly, with the connection of its transaction.
      outbox.setWriteCheck(JpaConnectionTakeoverGuard::recordWrite);
    }
    return bean;
  }

  private static final class TransactionBoundaryListener implements TransactionExecutionListener {
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (failure == null
          && transaction.isNewTransaction()
          && TransactionSynchronizationManager.isSynchronizationActive()) {
        TrackedTransaction begun = new TrackedTransaction(transaction, findInnermostOpen());
        INNERMOST_TRANSACTION.set(begun);
        TransactionSynchronizationManager.registerSynchronization(begun);
      }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
      popTransaction(transaction);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
      popTransaction(transaction);
    }

    @SuppressWarnings("ReferenceEquality") // Spring passes the same object to each call
    private static void popTransaction(TransactionExecution transaction) {
      TrackedTransaction current = findInnermostOpen();
      if (current != null && current.transaction == transaction) {
        INNERMOST_TRANSACTION.set(current.enclosing);
      }
    }
  }

  /** Records that a transaction has ended, before any other of its callbacks runs. */
  static final class TrackedTransaction implements TransactionSynchronization {
    final TransactionExecution transaction;
    final @Nullable TrackedTransaction enclosing;
    boolean ended;

    TrackedTransaction(TransactionExecution transaction, @Nullable TrackedTransaction enclosing) {
      this.transaction = transaction;
      this.enclosing = enclosing;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      ended = true;
    }

    @Override
    public void afterCompletion(int status) {
      ended = true;
    }
  }
}
