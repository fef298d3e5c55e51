// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Gives each transaction of a manager its {@link TransactionAppendState}, and writes them at the
 * commit. A listener of the manager runs after all callbacks of a transaction, so it also sees what
 * those append. Loaded only with Spring's JDBC. Thread-safe.
 */
final class DeferredAppendCommitListener implements TransactionExecutionListener {
  private final Object transactionManager;
  private final @Nullable JpaCommitHook jpa;
  private final AppendDeferralPolicy deferralPolicy;

  /** What a write has thrown inside Hibernate's commit, which wraps it in types of its own. */
  private final Map<TransactionExecution, RuntimeException> deferredAppendFailures =
      Collections.synchronizedMap(new WeakHashMap<>());

  DeferredAppendCommitListener(Object transactionManager, AppendDeferralPolicy deferralPolicy) {
    this.transactionManager = transactionManager;
    this.jpa = TransactionEndTracker.HAS_JPA ? JpaCommitHook.of(transactionManager) : null;
    this.deferralPolicy = deferralPolicy;
  }

  /**
   * The data source of the transaction manager; null for a manager that is neither of JPA nor of
   * JDBC.
   */
  @Nullable DataSource database() {
    if (transactionManager instanceof DataSourceTransactionManager jdbc) {
      return jdbc.getDataSource();
    }
    return jpa == null ? null : jpa.database();
  }

  /** The data source of a JPA manager or of HibernateTransactionManager; otherwise null. */
  @Nullable DataSource databaseOfEntities() {
    if (jpa != null) {
      return jpa.database();
    }
    return TransactionEndTracker.HAS_JPA
        ? JpaSessions.findDatabaseOfHibernateManager(transactionManager)
        : null;
  }

  /** Whether the manager's current transaction is one of Hibernate. */
  boolean isHibernate() {
    return jpa != null && jpa.isHibernate();
  }

  /** Whether the application has asked for the deferral of all appends. */
  boolean defersEverything() {
    return deferralPolicy.defersEverything();
  }

  /** Whether an append to the outbox makes the transaction defer its appends until the commit. */
  boolean shouldDeferAppendToCommit(boolean isPublishedEvent) {
    return deferralPolicy.defersAppend(jpa != null, isPublishedEvent);
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    if (failure == null
        && transaction instanceof DefaultTransactionStatus status
        && status.isNewTransaction()
        && status.isNewSynchronization()) {
      TransactionAppendState.begin(status, this);
    }
  }

  @Override
  public void beforeCommit(TransactionExecution transaction) {
    TransactionAppendState appends = TransactionAppendState.current().orElse(null);
    if (appends == null || !appends.transaction.equals(transaction)) {
      return;
    }
    if (jpa != null && jpa.isHibernate()) {
      jpa.runAfterLastWrite(() -> writeDeferredRecordingFailure(appends));
      return;
    }
    if (jpa != null && appends.hasDeferredMessages()) {
      jpa.flush((DefaultTransactionStatus) transaction);
    }
    appends.writeDeferred();
  }

  private void writeDeferredRecordingFailure(TransactionAppendState appends) {
    try {
      appends.writeDeferred();
    } catch (RuntimeException failure) {
      deferredAppendFailures.put(appends.transaction, failure);
      throw failure;
    }
  }

  @Override
  public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
    if (failure != null) {
      throwRecordedFailure(transaction);
    }
  }

  @Override
  public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
    throwRecordedFailure(transaction);
  }

  /**
   * Throws the failure that a deferred append had during the commit, if any. The transaction has
   * ended, so this only replaces the exception that its caller gets.
   */
  private void throwRecordedFailure(TransactionExecution transaction) {
    RuntimeException failure = deferredAppendFailures.remove(transaction);
    if (failure != null) {
      throw failure;
    }
  }
}
