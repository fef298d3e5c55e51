// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.engine.deferred.DeferredAppends;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Date;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Holds the connection of a JPA transaction: from its start if its manager is a bean, and otherwise
 * from its first append. A JDBC manager neither joins nor suspends such a transaction: it takes
 * over the connection, and ends the transaction there while JPA still has changes in memory. Only
 * the holder sees that for a manager that is no bean. For the thread of the transaction.
 */
final class JpaConnectionTakeoverGuard extends ConnectionHolder
    implements TransactionSynchronization {
  private static final String JDBC_INSIDE_JPA_MESSAGE =
      "A JDBC transaction manager, such as that of ShedLock or Spring Batch, began a transaction"
          + " inside a JPA transaction that has appended to the outbox. It would commit the same"
          + " connection, and so separate changes from their messages. Nothing is stored. Give that"
          + " code the JpaTransactionManager, "
          + DeferredAppends.IMMEDIATE_APPENDS_ADVICE;

  private static final String ROLLBACK_AFTER_APPEND_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction, and with it"
          + " the appended messages, so the changes are not stored either. Give that code the"
          + " JpaTransactionManager";

  private static final String ROLLBACK_BEFORE_APPEND_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction before an"
          + " append, so the message might be sent without the changes that were written by then."
          + " Give that code the JpaTransactionManager, "
          + DeferredAppends.IMMEDIATE_APPENDS_ADVICE;

  private static final String UNFLUSHED_ENTITIES_MESSAGE =
      "A transaction of a JDBC manager appended to the outbox inside a JPA transaction whose"
          + " entities had unwritten changes. Those could be separated from their messages, so both"
          + " transactions are rolled back. Give that code the JpaTransactionManager, flush JPA"
          + " before the append, "
          + DeferredAppends.IMMEDIATE_APPENDS_ADVICE;

  private static final String ROLLBACK_OF_OWN_APPEND_MESSAGE =
      "A transaction of a JDBC manager appended to the outbox inside this JPA transaction, and"
          + " rolled back. JPA's entities keep their changes, so this transaction is rolled back"
          + " too. Give that code the JpaTransactionManager, "
          + DeferredAppends.IMMEDIATE_APPENDS_ADVICE;

  private final Set<OutboxWriteVerifier> guardedAppends = new HashSet<>();
  private final ConnectionHolder jpaHolder;
  private final boolean jdbcManagerMayCommit;

  private boolean rolledBackByJdbc;
  private boolean jdbcTransactionHasAppended;
  private boolean hasUncommittedJpaAppend;
  private boolean jpaTransactionHasEnded;
  private @Nullable String refusalReason;

  /**
   * A callback that stops guarding a transaction's outbox appends when the transaction ends. It
   * runs first, since later callbacks may use any transaction manager.
   */
  private record StopGuardingCallback(
      JpaConnectionTakeoverGuard guard, OutboxWriteVerifier messages)
      implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      afterCompletion(STATUS_COMMITTED);
    }

    @Override
    public void afterCompletion(int status) {
      guard.guardedAppends.remove(messages);
      guard.recordEndOfJpaTransaction();
    }
  }

  private JpaConnectionTakeoverGuard(ConnectionHolder jpaHolder, boolean jdbcManagerMayCommit) {
    super(Objects.requireNonNull(jpaHolder.getConnectionHandle()));
    this.jpaHolder = jpaHolder;
    this.jdbcManagerMayCommit = jdbcManagerMayCommit;
    Date deadline = jpaHolder.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Replaces JPA's holder, unless that is done. JPA's manager unbinds it as it would its own. Empty
   * unless the current transaction of the database is one of JPA or Hibernate.
   *
   * @param jdbcManagerMayCommit whether another manager may commit the appends
   */
  static Optional<JpaConnectionTakeoverGuard> bindToJpaTransaction(
      DataSource database, boolean jdbcManagerMayCommit) {
    if (!(TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder)
        || holder.getConnectionHandle() == null
        || !SpringTransactionConnections.isJpaHolder(holder)
        || SpringTransactionConnections.isJdbcTransactionInsideJpa(database)) {
      return Optional.empty();
    }
    if (holder instanceof JpaConnectionTakeoverGuard bound) {
      return Optional.of(bound);
    }
    JpaConnectionTakeoverGuard guard = new JpaConnectionTakeoverGuard(holder, jdbcManagerMayCommit);
    TransactionSynchronizationManager.unbindResource(database);
    TransactionSynchronizationManager.bindResource(database, guard);
    return Optional.of(guard);
  }

  /**
   * Protects these outbox appends from a JDBC transaction manager that takes over JPA's connection,
   * until the current transaction ends.
   */
  void guardAppends(OutboxWriteVerifier messages) {
    if (rolledBackByJdbc && !jdbcManagerMayCommit) {
      messages.preventCommit(ROLLBACK_BEFORE_APPEND_MESSAGE);
    }
    if (guardedAppends.add(messages)) {
      TransactionSynchronizationManager.registerSynchronization(
          new StopGuardingCallback(this, messages));
    }
  }

  /** Checks an append, if a JDBC manager has taken over the connection of a JPA transaction. */
  static void checkAppendIfTakenOver(DataSource database) {
    if (TransactionSynchronizationManager.getResource(database)
            instanceof JpaConnectionTakeoverGuard guard
        && guard.isTransactionActive()
        && !guard.jpaTransactionHasEnded
        && !guard.jdbcManagerMayCommit) {
      guard.jdbcTransactionHasAppended = true;
      guard.requireFlushedEntities();
    }
  }

  /** Records an append of the JPA transaction, which a JDBC manager's rollback would undo. */
  void recordJpaAppend() {
    hasUncommittedJpaAppend = true;
  }

  /** Records that JPA writes nothing more, so that later callbacks may use a JDBC manager. */
  void recordEndOfJpaTransaction() {
    jpaTransactionHasEnded = true;
  }

  /** A JDBC manager commits its appends, but not the changes that JPA still has in memory. */
  private void requireFlushedEntities() {
    requireNoRefusal();
    // The reason is set first, since the check can fail, or run an entity's callback that appends.
    refusalReason = UNFLUSHED_ENTITIES_MESSAGE;
    if (!TransactionEndTracker.HAS_JPA || !JpaSessions.hasUnflushedChanges()) {
      refusalReason = null;
    }
    requireNoRefusal();
  }

  /** Fails if the appends of a JDBC manager's transaction might not match JPA's entities. */
  void requireNoRefusal() {
    if (refusalReason != null) {
      throw new IllegalStateException(refusalReason);
    }
  }

  /**
   * JPA's manager sets rollback-only on its original connection holder, and a JDBC manager must not
   * commit after that.
   */
  @Override
  public boolean isRollbackOnly() {
    return super.isRollbackOnly() || jpaHolder.isRollbackOnly();
  }

  /**
   * Resets this connection holder, and the rollback-only flag of JPA's holder. A JDBC transaction
   * manager calls this when its transaction has ended.
   */
  @Override
  public void clear() {
    super.clear();
    jpaHolder.resetRollbackOnly();
  }

  /**
   * Lets JPA's connection holder create the savepoint. Each holder numbers its own savepoints, and
   * a repeated name would replace an earlier savepoint.
   */
  @Override
  public Savepoint createSavepoint() throws SQLException {
    return jpaHolder.createSavepoint();
  }

  /**
   * Refuses a JDBC transaction manager that takes over JPA's connection after an outbox append,
   * unless it may commit the append. Such a manager calls this first, before it has used the
   * connection.
   */
  @Override
  public void setSynchronizedWithTransaction(boolean takenOver) {
    if (takenOver && !jpaTransactionHasEnded) {
      requireNoRefusal();
    }
    if (takenOver
        && !jdbcManagerMayCommit
        && guardedAppends.stream().anyMatch(OutboxWriteVerifier::hasWritten)) {
      guardedAppends.forEach(messages -> messages.preventCommit(JDBC_INSIDE_JPA_MESSAGE));
      throw new IllegalStateException(JDBC_INSIDE_JPA_MESSAGE);
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  /**
   * Returns the connection, and registers this guard as a callback of the JDBC transaction that has
   * taken it over, if any. The JDBC manager calls this at the latest when that transaction ends.
   */
  @Override
  public Connection getConnection() {
    if (isTransactionActive() && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
    return super.getConnection();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    if (jdbcTransactionHasAppended) {
      requireFlushedEntities();
    }
    guardedAppends.forEach(messages -> messages.beforeCommit(readOnly));
  }

  @Override
  public void afterCompletion(int status) {
    rolledBackByJdbc |= status != STATUS_COMMITTED;
    for (OutboxWriteVerifier messages : guardedAppends) {
      if (status == STATUS_COMMITTED) {
        messages.stopVerifyingCommittedWrites();
      } else if (messages.hasWritten()) {
        messages.preventCommit(ROLLBACK_AFTER_APPEND_MESSAGE);
      }
    }
    if (status != STATUS_COMMITTED && refusalReason == null) {
      if (hasUncommittedJpaAppend) {
        refusalReason = ROLLBACK_AFTER_APPEND_MESSAGE;
      } else if (jdbcTransactionHasAppended) {
        refusalReason = ROLLBACK_OF_OWN_APPEND_MESSAGE;
      }
    }
    jdbcTransactionHasAppended = false;
    hasUncommittedJpaAppend = false;
  }
}
