// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.engine.deferred.DeferredAppends;
import java.sql.Connection;
import java.util.Collection;
import java.util.Date;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Holds the connection of a JPA transaction that has appended. A JDBC manager neither joins nor
 * suspends such a transaction: it takes over the connection, and ends the transaction there while
 * JPA still has changes in memory. Only the holder sees that for a manager that is no bean. For the
 * thread of the transaction.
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

  private final Collection<AppendedMessages> appended;
  private final boolean allowed;

  private TakeoverGuard(
      ConnectionHolder ofJpa, Collection<AppendedMessages> appended, boolean allowed) {
    super(Objects.requireNonNull(ofJpa.getConnectionHandle()));
    this.appended = appended;
    this.allowed = allowed;
    Date deadline = ofJpa.getDeadline();
    if (deadline != null) {
      setTimeoutInMillis(deadline.toInstant().toEpochMilli() - System.currentTimeMillis());
    }
  }

  /**
   * Replaces JPA's holder, unless that is done. JPA's manager unbinds it as it would its own.
   *
   * @param appended a live view of the transaction's appends
   * @param allowed whether another manager may commit them
   */
  static void bind(DataSource database, Collection<AppendedMessages> appended, boolean allowed) {
    if (TransactionSynchronizationManager.getResource(database) instanceof ConnectionHolder ofJpa
        && !(ofJpa instanceof TakeoverGuard)) {
      TakeoverGuard guard = new TakeoverGuard(ofJpa, appended, allowed);
      TransactionSynchronizationManager.unbindResource(database);
      TransactionSynchronizationManager.bindResource(database, guard);
    }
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
    for (AppendedMessages messages : appended) {
      if (status == STATUS_COMMITTED) {
        messages.forgetCommitted();
      } else if (messages.hasWritten()) {
        messages.preventCommit(ROLLED_BACK);
      }
    }
  }
}
