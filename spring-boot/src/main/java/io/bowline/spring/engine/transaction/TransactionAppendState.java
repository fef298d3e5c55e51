// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The appends of one transaction whose manager is a bean. They are written as its last statements,
 * so that the counters of keys are the last locks that it takes. For the thread of the transaction.
 */
final class TransactionAppendState implements TransactionSynchronization {
  private static final ThreadLocal<@Nullable TransactionAppendState> INNERMOST_TRANSACTION_APPENDS =
      new ThreadLocal<>();

  final TransactionExecution transaction;

  /**
   * Caches the write verifier of each outbox, since Spring copies and sorts all of a transaction's
   * callbacks for each search.
   */
  final Map<JdbcOutbox, OutboxWriteVerifier> verifiersByOutbox = new HashMap<>();

  private final DeferredAppendCommitListener commitListener;
  private final @Nullable DataSource database;
  private final @Nullable DataSource databaseOfEntities;
  private final @Nullable ConnectionHandle connectionHandle;
  private final @Nullable TransactionAppendState enclosingTransactionAppends = findInnermostOpen();
  private @Nullable DeferredAppends deferredAppends;

  private Runnable finalCheckBeforeCommit = () -> {};
  private Optional<JpaConnectionTakeoverGuard> takeoverGuard = Optional.empty();
  private boolean suspended;
  private boolean deferredWritten;

  private TransactionAppendState(
      TransactionExecution transaction, DeferredAppendCommitListener commitListener) {
    this.transaction = transaction;
    this.commitListener = commitListener;
    this.database = commitListener.database();
    this.databaseOfEntities = commitListener.databaseOfEntities();
    this.connectionHandle =
        threadBoundConnectionHandle(database == null ? databaseOfEntities : database);
  }

  /** Starts to track the outbox appends of a transaction that has just begun. */
  static void begin(TransactionExecution transaction, DeferredAppendCommitListener commitListener) {
    TransactionAppendState appends = new TransactionAppendState(transaction, commitListener);
    TransactionSynchronizationManager.registerSynchronization(appends);
    INNERMOST_TRANSACTION_APPENDS.set(appends);
    if (appends.databaseOfEntities != null) {
      appends.takeoverGuard =
          JpaConnectionTakeoverGuard.bindToJpaTransaction(appends.databaseOfEntities);
    }
    if (commitListener.defersEverything()
        && appends.database != null
        && appends.connectionHandle != null) {
      // Appends through a JdbcOutbox do not start the deferral, but must lock in the same order.
      appends.deferIfApplicable(appends.database, appends.connectionHandle.getConnection(), false);
    }
  }

  /** The appends of the current transaction; empty unless its manager is a bean. */
  static Optional<TransactionAppendState> current() {
    return Optional.ofNullable(findInnermostOpen()).filter(appends -> !appends.suspended);
  }

  private static @Nullable TransactionAppendState findInnermostOpen() {
    TransactionAppendState found = INNERMOST_TRANSACTION_APPENDS.get();
    while (found != null && found.transaction.isCompleted()) {
      found = found.enclosingTransactionAppends;
    }
    return found;
  }

  /**
   * Whether a transaction of another resource has begun inside the open transaction of this
   * database.
   */
  static boolean isInsideOtherTransaction(DataSource database) {
    ConnectionHandle bound = threadBoundConnectionHandle(database);
    for (TransactionAppendState one = findInnermostOpen();
        one != null && bound != null;
        one = one.enclosingTransactionAppends) {
      if (bound.equals(one.connectionHandle)) {
        return one.suspended && !SpringTransactionConnections.isJdbcTransactionInsideJpa(database);
      }
    }
    return false;
  }

  /**
   * The appends of the thread's innermost JPA transaction of this database, also a suspended one.
   */
  static Optional<TransactionAppendState> findInnermostOfJpa(DataSource database) {
    for (TransactionAppendState one = findInnermostOpen();
        one != null;
        one = one.enclosingTransactionAppends) {
      if (one.takeoverGuard.isPresent() && database.equals(one.databaseOfEntities)) {
        return Optional.of(one);
      }
    }
    return Optional.empty();
  }

  private static @Nullable ConnectionHandle threadBoundConnectionHandle(
      @Nullable DataSource database) {
    return database != null
            && TransactionSynchronizationManager.getResource(database)
                instanceof ConnectionHolder holder
        ? holder.getConnectionHandle()
        : null;
  }

  /**
   * Defers this and all later appends, if the transaction is of their database. A JDBC transaction
   * on the connection of JPA leaves that to the JPA transaction.
   */
  void deferIfApplicable(
      DataSource outboxDatabase, Connection connection, boolean isPublishedEvent) {
    if (deferredAppends == null
        && !deferredWritten
        && outboxDatabase.equals(database)
        && (takeoverGuard.isPresent()
            || !SpringTransactionConnections.isJdbcTransactionInsideJpa(outboxDatabase))
        && commitListener.shouldDeferAppendToCommit(isPublishedEvent)) {
      deferredAppends = new DeferredAppends(connection);
      deferredAppends.bindToThread();
    }
  }

  /** Defers the appends of a JDBC transaction that has joined this one, in order with its own. */
  void deferJoinedAppends() {
    if (database != null && connectionHandle != null) {
      deferIfApplicable(database, connectionHandle.getConnection(), false);
    }
    if (deferredAppends != null) {
      deferredAppends.resume();
    }
  }

  Optional<JpaConnectionTakeoverGuard> takeoverGuard() {
    return takeoverGuard;
  }

  boolean hasDeferredMessages() {
    return deferredAppends != null && !deferredAppends.isEmpty();
  }

  /** Has a check run after Hibernate's last write and the appends; false without Hibernate. */
  boolean tryScheduleCheckAfterFlush(Runnable check) {
    boolean possible = commitListener.isHibernate();
    if (possible) {
      finalCheckBeforeCommit = check;
    }
    return possible;
  }

  /** Writes the deferred appends. Later appends of the transaction are written at once. */
  void writeDeferred() {
    DeferredAppends last = deferredAppends;
    stopTrackingAppends();
    deferredWritten = true;
    takeoverGuard.ifPresent(JpaConnectionTakeoverGuard::requireNoRefusal);
    // A callback may have caught a failure.
    verifiersByOutbox.values().forEach(OutboxWriteVerifier::requireNoFailure);

    try {
      if (last != null) {
        last.writeBeforeCommit();
      }
    } catch (SQLException failure) {
      throw OutboxWriteVerifier.translateException(
          "Writing the appended messages before the commit", failure);
    }
    finalCheckBeforeCommit.run();
  }

  @Override
  public void suspend() {
    suspended = true;
    if (deferredAppends != null) {
      deferredAppends.suspend();
    }
  }

  @Override
  public void resume() {
    suspended = false;
    if (deferredAppends != null) {
      deferredAppends.resume();
    }
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCompletion(int status) {
    stopTrackingAppends();
    INNERMOST_TRANSACTION_APPENDS.set(enclosingTransactionAppends);
  }

  private void stopTrackingAppends() {
    if (deferredAppends != null) {
      deferredAppends.unbindFromThread();
      deferredAppends = null;
    }
  }
}
