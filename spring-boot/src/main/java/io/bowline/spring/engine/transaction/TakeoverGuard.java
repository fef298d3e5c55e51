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
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Holds the connection of a JPA transaction: from its start if its manager is a bean, and otherwise
 * from its first append. A JDBC manager neither joins nor suspends such a transaction: it takes
 * over the connection, and ends the transaction there while JPA still has changes in memory. Only
 * the holder sees that for a manager that is no bean. For the thread of the transaction.
 */
final class TakeoverGuard extends ConnectionHolder implements TransactionSynchronization {
  private static final String REFUSED =
      "A JDBC transaction manager, such as that of ShedLock or Spring Batch, began a transaction"
          + " inside a JPA transaction that has appended to the outbox. It would commit the same"
          + " connection, and so separate changes from their messages. Nothing is stored. Give that"
          + " code the JpaTransactionManager, "
          + DeferredAppends.OR_IMMEDIATE;

  private static final String ROLLED_BACK =
      "A JDBC transaction manager rolled back the connection of this JPA transaction, and with it"
          + " the appended messages, so the changes are not stored either. Give that code the"
          + " JpaTransactionManager";

  private static final String UNDONE =
      "A JDBC transaction manager rolled back the connection of this JPA transaction before an"
          + " append, so the message might be sent without the changes that were written by then."
          + " Give that code the JpaTransactionManager, "
          + DeferredAppends.OR_IMMEDIATE;

  private final Set<AppendedMessages> appended = new HashSet<>();
  private final ConnectionHolder ofJpa;
  private final boolean allowed;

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

  private TakeoverGuard(ConnectionHolder ofJpa, boolean allowed) {
    super(Objects.requireNonNull(ofJpa.getConnectionHandle()));
    this.ofJpa = ofJpa;
    this.allowed = allowed;
    Date deadline = ofJpa.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Replaces JPA's holder, unless that is done. JPA's manager unbinds it as it would its own. Empty
   * unless the current transaction of the database is one of JPA or Hibernate.
   *
   * @param allowed whether another manager may commit the appends
   */
  static Optional<TakeoverGuard> bind(DataSource database, boolean allowed) {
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
    TakeoverGuard guard = new TakeoverGuard(holder, allowed);
    TransactionSynchronizationManager.unbindResource(database);
    TransactionSynchronizationManager.bindResource(database, guard);
    return Optional.of(guard);
  }

  /** Guards these appends until the current transaction ends. */
  void add(AppendedMessages messages) {
    if (undone && !allowed) {
      messages.preventCommit(UNDONE);
    }
    if (appended.add(messages)) {
      TransactionSynchronizationManager.registerSynchronization(new Release(this, messages));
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

  /** The first call of a JDBC manager that begins, before it has used the connection. */
  @Override
  public void setSynchronizedWithTransaction(boolean takenOver) {
    if (takenOver && !allowed && appended.stream().anyMatch(AppendedMessages::hasWritten)) {
      appended.forEach(messages -> messages.preventCommit(REFUSED));
      throw new IllegalStateException(REFUSED);
    }
    super.setSynchronizedWithTransaction(takenOver);
  }

  /** Joins the callbacks of the other manager, which calls this at the latest when it ends. */
  @Override
  public Connection getConnection() {
    if (isTransactionActive() && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
    return super.getConnection();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    appended.forEach(messages -> messages.beforeCommit(readOnly));
  }

  @Override
  public void afterCompletion(int status) {
    undone |= status != STATUS_COMMITTED;
    for (AppendedMessages messages : appended) {
      if (status == STATUS_COMMITTED) {
        messages.forgetCommitted();
      } else if (messages.hasWritten()) {
        messages.preventCommit(ROLLED_BACK);
      }
    }
  }
}
