// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.deferred.CallerTransactions;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import io.bowline.producer.engine.caller.DirectSendGuard;
import io.bowline.spring.engine.transaction.connection.ConnectionWatcher;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import io.bowline.spring.engine.transaction.connection.WatchedJpaDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Gives each transaction of a manager that is a bean its {@link TrackedTransaction}. Thread-safe.
 */
public final class TransactionTracker implements BeanPostProcessor {
  private static final boolean HAS_JDBC =
      ClassUtils.isPresent(
          "org.springframework.jdbc.datasource.ConnectionHolder",
          TransactionTracker.class.getClassLoader());

  private final boolean immediateAppends;
  private final Class<?> outboxType;
  private volatile boolean hasOutbox;

  /**
   * Creates the tracker of one context.
   *
   * @param outboxType with {@link JdbcOutbox}, the type of the beans that show that it appends
   */
  public TransactionTracker(boolean immediateAppends, Class<?> outboxType) {
    this.outboxType = outboxType;
    this.immediateAppends = immediateAppends;
    DirectSendGuard.setFrameworkCheck(WritableTransactionCheck::isInWritableTransaction);
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (outboxType.isInstance(bean) || (HAS_JDBC && bean instanceof JdbcOutbox)) {
      hasOutbox = true;
    }
    if (HAS_JDBC && SpringTransactionConnections.HAS_JPA) {
      WatchedJpaDataSource.offerTo(bean, () -> hasOutbox);
    }
    if (bean instanceof PlatformTransactionManager
        && bean instanceof ConfigurableTransactionManager manager) {
      // The list of listeners is copied, since the application may have set one that cannot be
      // changed.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(new BoundaryListener(manager, immediateAppends));
      if (HAS_JDBC) {
        listeners.add(0, new ConnectionWatcher(manager, this::mayUseStores));
        SpringCallerTransactions.install();
      }
      manager.setTransactionExecutionListeners(listeners);
    } else if (HAS_JDBC
        && SpringTransactionConnections.HAS_JPA
        && bean instanceof JdbcOutbox outbox) {
      // The application may write to this outbox directly, with the connection of its transaction.
      outbox.setWriteCheck(TrackedTransaction::guardWrite);
    }
    return bean;
  }

  private boolean mayUseStores(TransactionExecution transaction) {
    return hasOutbox
        || TrackedTransaction.INBOX_TRANSACTION_NAME.equals(transaction.getTransactionName());
  }

  /** Unlike a callback, a manager's listener runs after all that the callbacks have appended. */
  private record BoundaryListener(Object manager, boolean immediateAppends)
      implements TransactionExecutionListener {
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (failure == null
          && transaction.isNewTransaction()
          && TransactionSynchronizationManager.isSynchronizationActive()) {
        TrackedTransaction.begin(
            transaction, HAS_JDBC ? LocalTransaction.of(manager) : null, immediateAppends);
      }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
      TrackedTransaction.of(transaction).ifPresent(TrackedTransaction::finishBeforeCommit);
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
      TrackedTransaction.of(transaction).ifPresent(TrackedTransaction::end);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
      TrackedTransaction.of(transaction).ifPresent(TrackedTransaction::end);
    }
  }

  /** Loaded only with Spring's JDBC. */
  private static final class SpringCallerTransactions implements CallerTransactions {
    static void install() {
      INSTALLED.set(new SpringCallerTransactions());
    }

    @Override
    public Optional<DeferredAppends> findDeferredAppends(Connection connection)
        throws SQLException {
      return TrackedTransaction.findDeferredAppends(connection);
    }

    @Override
    public Optional<Duration> findTimeLeft(Connection connection) throws SQLException {
      return SpringTransactionConnections.findTimeLeft(connection);
    }
  }
}
