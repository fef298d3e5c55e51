// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.engine.transaction.connection.ConnectionWatcher;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import io.bowline.spring.engine.transaction.connection.WatchedJpaDataSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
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
public final class TransactionTracker implements BeanPostProcessor, SmartInitializingSingleton {
  static final boolean HAS_JDBC =
      ClassUtils.isPresent(
          "org.springframework.jdbc.datasource.ConnectionHolder",
          TransactionTracker.class.getClassLoader());

  private final boolean immediateAppends;
  private final Class<?> outboxType;
  private final BooleanSupplier isSenderInjected;

  /** Whether a transaction may append or send. */
  private volatile boolean needsWatch;

  /**
   * Creates the tracker of one context.
   *
   * @param outboxType with {@link JdbcOutbox}, the type of the beans that show that it appends
   */
  public TransactionTracker(
      boolean immediateAppends, Class<?> outboxType, BooleanSupplier isSenderInjected) {
    this.isSenderInjected = isSenderInjected;
    this.outboxType = outboxType;
    this.immediateAppends = immediateAppends;
    UnitOfWork.setFrameworkLookup(() ->
        WritableTransactionCheck.isInWritableTransaction()
            ? TrackedTransaction.current().unit()
            : null);
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (outboxType.isInstance(bean)
        || bean instanceof ReliableProducer
        || (HAS_JDBC && (bean instanceof JdbcOutbox || bean instanceof DurableProducer))) {
      needsWatch = true;
    }
    if (HAS_JDBC && SpringTransactionConnections.HAS_JPA) {
      WatchedJpaDataSource.offerTo(bean, () -> needsWatch);
    }
    if (bean instanceof PlatformTransactionManager
        && bean instanceof ConfigurableTransactionManager manager) {
      // The list of listeners is copied, since the application may have set one that cannot be
      // changed.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(new BoundaryListener(manager, immediateAppends));
      if (HAS_JDBC) {
        listeners.addFirst(new ConnectionWatcher(manager, this::mayUseStores));
        UnitOfWorkFinder.setFrameworkLookup(TrackedTransaction::findUnit);
        UnitOfWorkFinder.setTimeLimits(SpringTransactionConnections::findTimeLeftOf);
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

  @Override
  public void afterSingletonsInstantiated() {
    if (isSenderInjected.getAsBoolean()) {
      needsWatch = true;
    }
  }

  private boolean mayUseStores(TransactionExecution transaction) {
    return needsWatch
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
}
