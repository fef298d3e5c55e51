// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.engine.OncePerMinute;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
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
  private static final Logger log = LoggerFactory.getLogger(JpaConnectionTakeoverGuard.class);
  private static final OncePerMinute WARNING_LIMITER = new OncePerMinute();

  private static final String ADVICE =
      " Give that code the JpaTransactionManager, " + DeferredAppends.IMMEDIATE_APPENDS_ADVICE;

  private static final String JDBC_INSIDE_JPA_MESSAGE =
      "A JDBC transaction manager, such as that of ShedLock or Spring Batch, began a transaction"
          + " inside a JPA transaction that has appended to the outbox. It would commit the same"
          + " connection, and so separate changes from their messages. Nothing is stored."
          + ADVICE;

  private static final String UNFLUSHED_ENTITIES_MESSAGE =
      "A JDBC transaction manager would commit an append to the outbox inside a JPA transaction"
          + " whose entities have unwritten changes. Those could be separated from their messages,"
          + " so both transactions are rolled back."
          + ADVICE;

  private static final String ROLLBACK_BEFORE_APPEND_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction before an"
          + " append, so the message might be sent without the changes that were written by then."
          + ADVICE;

  private static final String ROLLBACK_AFTER_APPEND_MESSAGE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction, and with it"
          + " the appended messages, so the changes are not stored either. Give that code the"
          + " JpaTransactionManager";

  private static final String SECOND_CONNECTION_MESSAGE =
      "A JDBC transaction manager opened a second connection inside a JPA transaction, and appended"
          + " to the outbox there. Entities stay on the first connection, so they would be"
          + " separated from their messages. Give that code the JpaTransactionManager";

  private final Set<OutboxWriteVerifier> guardedAppends = new HashSet<>();
  private final ConnectionHolder jpaHolder;
  private final boolean jdbcManagerMayCommit;

  private boolean hasUncommittedWrite;
  private boolean committedUncheckedWrite;
  private boolean rolledBackByJdbc;
  private boolean jpaTransactionHasEnded;
  private @Nullable String refusalReason;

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
    TransactionSynchronizationManager.registerSynchronization(guard.new JpaTransactionCallback());
    return Optional.of(guard);
  }

  /** Protects these appends of the JPA transaction, which may be deferred, until it ends. */
  void guardAppends(OutboxWriteVerifier messages) {
    guardedAppends.add(messages);
  }

  /**
   * Records that the thread is about to write to an outbox in this database. Does nothing outside a
   * JPA transaction.
   *
   * @throws IllegalStateException if a JDBC manager could separate the write from its changes
   */
  static void beforeOutboxWrite(DataSource database) {
    if (TransactionSynchronizationManager.getResource(database)
        instanceof JpaConnectionTakeoverGuard guard) {
      guard.recordWrite();
    } else {
      // A JDBC manager that has taken over a connection can suspend it, but not JPA's session.
      TransactionAppendState.findInnermostGuard(database)
          .filter(suspended -> suspended.isTransactionActive() && !suspended.jpaTransactionHasEnded)
          .ifPresent(suspended -> suspended.refuse(SECOND_CONNECTION_MESSAGE));
    }
  }

  private void recordWrite() {
    if (jpaTransactionHasEnded) {
      return;
    }
    hasUncommittedWrite = true;
    if (isTransactionActive()) {
      requireSafeCommitByJdbc();
    } else if (rolledBackByJdbc && !jdbcManagerMayCommit) {
      refuse(ROLLBACK_BEFORE_APPEND_MESSAGE);
    }
  }

  /** Records that JPA writes nothing more, so that later callbacks may use a JDBC manager. */
  void recordEndOfJpaTransaction() {
    jpaTransactionHasEnded = true;
  }

  /** A JDBC manager commits the appends, but not the changes that JPA still has in memory. */
  private void requireSafeCommitByJdbc() {
    requireNoRefusal();
    if (jdbcManagerMayCommit || !hasUncommittedWrite) {
      return;
    }
    if (guardedAppends.stream().anyMatch(OutboxWriteVerifier::hasWritten)) {
      refuse(JDBC_INSIDE_JPA_MESSAGE);
    }
    // The reason is set first, since the check can fail, or run an entity's callback that appends.
    refusalReason = UNFLUSHED_ENTITIES_MESSAGE;
    if (!TransactionEndTracker.HAS_JPA || !JpaSessions.hasUnflushedChanges()) {
      refusalReason = null;
    }
    requireNoRefusal();
  }

  /** Throws, and keeps both managers from committing even if the application catches that. */
  private void refuse(String reason) {
    refusalReason = Objects.requireNonNullElse(refusalReason, reason);
    requireNoRefusal();
  }

  /** Fails if a JDBC manager might have separated changes from their messages. */
  void requireNoRefusal() {
    if (refusalReason != null) {
      throw new IllegalStateException(refusalReason);
    }
  }

  /**
   * JPA's manager sets rollback-only on its original connection holder, and a JDBC manager must not
   * commit after that, or after a refusal.
   */
  @Override
  public boolean isRollbackOnly() {
    return super.isRollbackOnly()
        || jpaHolder.isRollbackOnly()
        || (refusalReason != null && !jpaTransactionHasEnded);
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
      requireSafeCommitByJdbc();
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  /**
   * Returns the connection, and registers this guard as a callback of the JDBC transaction that has
   * taken it over, if any. The JDBC manager calls this at the latest when that transaction ends.
   */
  @Override
  public Connection getConnection() {
    if (isTransactionActive()
        && !jpaTransactionHasEnded
        && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
    return super.getConnection();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    requireSafeCommitByJdbc();
    guardedAppends.forEach(messages -> messages.beforeCommit(readOnly));
  }

  @Override
  public void afterCompletion(int status) {
    if (status == STATUS_COMMITTED) {
      guardedAppends.forEach(OutboxWriteVerifier::stopVerifyingCommittedWrites);
      committedUncheckedWrite |= hasUncommittedWrite && jdbcManagerMayCommit;
    } else {
      rolledBackByJdbc = true;
      if (hasUncommittedWrite && refusalReason == null) {
        refusalReason = ROLLBACK_AFTER_APPEND_MESSAGE;
      }
    }
    hasUncommittedWrite = false;
  }

  /** Follows the JPA transaction. It runs first, since later callbacks may use any manager. */
  private final class JpaTransactionCallback implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      requireNoRefusal();
    }

    @Override
    public void afterCommit() {
      recordEndOfJpaTransaction();
    }

    @Override
    public void afterCompletion(int status) {
      recordEndOfJpaTransaction();
      String name =
          Objects.requireNonNullElse(
              TransactionSynchronizationManager.getCurrentTransactionName(), "(unnamed)");
      if (status != STATUS_COMMITTED && committedUncheckedWrite && WARNING_LIMITER.allows(name)) {
        log.warn(
            "JPA transaction {} failed after a JDBC transaction manager had committed its appends,"
                + " as bowline.outbox.immediate-appends=true allows. The messages are sent, but"
                + " changes that JPA had not flushed are lost. Give that code the"
                + " JpaTransactionManager. Logged at most once a minute",
            name);
      }
    }
  }
}
