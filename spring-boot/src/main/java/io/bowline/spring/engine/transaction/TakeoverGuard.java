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
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Holds the connection of a JPA transaction: from its start if its manager is a bean, and otherwise
 * from its first append. A JDBC manager does not recognize such a transaction: it takes over the
 * connection, and commits there while JPA still has changes in memory. After an append this holder
 * reports the transaction, so that the manager joins or suspends it. For the thread of the
 * transaction.
 */
final class TakeoverGuard extends ConnectionHolder implements TransactionSynchronization {
  private static final String UNDONE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction before an"
          + " append, so the message might be sent without the changes that were written by then."
          + " Give that code the JpaTransactionManager, "
          + DeferredAppends.OR_IMMEDIATE;

  private final Set<AppendedMessages> appended = new HashSet<>();
  private final ConnectionHolder ofJpa;
  private final boolean allowsEarlierRollback;

  /** Whether a JDBC manager has rolled the connection back. */
  private boolean undone;

  /** Runs first after the transaction, since later callbacks may use any manager. */
  private record Release(TakeoverGuard guard, AppendedMessages messages)
      implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      guard.appended.remove(messages);
    }

    @Override
    public void afterCompletion(int status) {
      guard.appended.remove(messages);
    }
  }

  private TakeoverGuard(ConnectionHolder ofJpa, boolean allowsEarlierRollback) {
    super(Objects.requireNonNull(ofJpa.getConnectionHandle()));
    this.ofJpa = ofJpa;
    this.allowsEarlierRollback = allowsEarlierRollback;
    Date deadline = ofJpa.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Replaces JPA's holder, unless that is done. JPA's manager unbinds it as it would its own. Empty
   * unless the current transaction of the database is one of JPA or Hibernate.
   *
   * @param allowsEarlierRollback whether an append may follow the rollback of a JDBC manager
   */
  static Optional<TakeoverGuard> bind(DataSource database, boolean allowsEarlierRollback) {
    if (!(TransactionSynchronizationManager.getResource(database)
            instanceof ConnectionHolder holder)
        || holder.getConnectionHandle() == null
        || !SpringConnections.isOfJpa(holder)
        || SpringConnections.isTakenOver(database)) {
      return Optional.empty();
    }
    if (holder instanceof TakeoverGuard bound) {
      return Optional.of(bound);
    }
    TakeoverGuard guard = new TakeoverGuard(holder, allowsEarlierRollback);
    TransactionSynchronizationManager.unbindResource(database);
    TransactionSynchronizationManager.bindResource(database, guard);
    return Optional.of(guard);
  }

  /** Guards these appends until the current transaction ends. */
  void add(AppendedMessages messages) {
    if (undone && !allowsEarlierRollback) {
      messages.preventCommit(UNDONE);
    }
    if (appended.add(messages)) {
      TransactionSynchronizationManager.registerSynchronization(new Release(this, messages));
      TransactionSynchronizationManager.registerSynchronization(this);
    }
  }

  /** JPA's manager marks its own holder, and a JDBC manager must not commit after that. */
  @Override
  public boolean isRollbackOnly() {
    return super.isRollbackOnly() || ofJpa.isRollbackOnly();
  }

  /** A JDBC manager calls this when it has ended. */
  @Override
  public void clear() {
    super.clear();
    ofJpa.resetRollbackOnly();
  }

  /** A holder numbers its savepoints, and a repeated name would replace an earlier savepoint. */
  @Override
  public Savepoint createSavepoint() throws SQLException {
    return ofJpa.createSavepoint();
  }

  /** A JDBC manager asks this to decide whether a transaction exists. */
  @Override
  protected boolean isTransactionActive() {
    return super.isTransactionActive() || !appended.isEmpty();
  }

  /** A JDBC manager calls this after a rollback to its savepoint, which JPA's session ignores. */
  @Override
  public void resetRollbackOnly() {
    if (!appended.isEmpty() && LateAppends.current().filter(LateAppends::isJpa).isPresent()) {
      setRollbackOnly();
    } else {
      super.resetRollbackOnly();
    }
  }

  /**
   * JPA's manager reports the failures of its own participants, but does not see that of a JDBC
   * manager. The exception is no {@code TransactionException}, after which Spring would not roll
   * back.
   */
  void requireCommittable() {
    if (!appended.isEmpty()
        && super.isRollbackOnly()
        && LateAppends.current().filter(late -> late.transaction.isRollbackOnly()).isEmpty()) {
      throw new InvalidDataAccessApiUsageException(
          "The transaction is rolled back with its appended messages, because a part of it failed"
              + " and marked it as rollback-only. Let that exception propagate, or give the part"
              + " the propagation REQUIRES_NEW");
    }
  }

  /** Joins the callbacks of the other manager, which calls this at the latest when it ends. */
  @Override
  public Connection getConnection() {
    if (super.isTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
    return super.getConnection();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    requireCommittable();
  }

  @Override
  public void afterCompletion(int status) {
    undone |= super.isTransactionActive() && status != STATUS_COMMITTED;
  }
}
