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
final class LateAppends implements TransactionSynchronization {
  private static final ThreadLocal<@Nullable LateAppends> INNERMOST = new ThreadLocal<>();

  final TransactionExecution transaction;

  /**
   * The appends of each outbox are kept here, since Spring copies and sorts all of its callbacks
   * for each search.
   */
  final Map<JdbcOutbox, AppendedMessages> appendedByOutbox = new HashMap<>();

  private final Commits commits;
  private final @Nullable DataSource database;
  private final @Nullable ConnectionHandle connectionHandle;
  private final @Nullable LateAppends enclosing = findInnermostOpen();
  private @Nullable DeferredAppends deferredAppends;

  private Runnable lastCheck = () -> {};
  private boolean suspended;
  private boolean deferredWritten;

  private LateAppends(TransactionExecution transaction, Commits commits) {
    this.transaction = transaction;
    this.commits = commits;
    this.database = commits.database();
    this.connectionHandle = boundHandle(database);
  }

  /** Gives a transaction that has just begun its appends. */
  static void begin(TransactionExecution transaction, Commits commits) {
    LateAppends appends = new LateAppends(transaction, commits);
    TransactionSynchronizationManager.registerSynchronization(appends);
    INNERMOST.set(appends);
    if (commits.isJpa() && appends.database != null) {
      TakeoverGuard.bind(appends.database, commits.hasImmediateAppends());
    }
  }

  /** The appends of the current transaction; empty unless its manager is a bean. */
  static Optional<LateAppends> current() {
    return Optional.ofNullable(findInnermostOpen()).filter(appends -> !appends.suspended);
  }

  private static @Nullable LateAppends findInnermostOpen() {
    LateAppends found = INNERMOST.get();
    while (found != null && found.transaction.isCompleted()) {
      found = found.enclosing;
    }
    return found;
  }

  /** Whether a transaction of something else has begun inside the open one of this database. */
  static boolean isInsideOtherTransaction(DataSource database) {
    ConnectionHandle bound = boundHandle(database);
    for (LateAppends one = findInnermostOpen(); one != null && bound != null; one = one.enclosing) {
      if (bound.equals(one.connectionHandle)) {
        return one.suspended && !SpringConnections.isTakenOverFromJpa(database);
      }
    }
    return false;
  }

  private static @Nullable ConnectionHandle boundHandle(@Nullable DataSource database) {
    return database != null
            && TransactionSynchronizationManager.getResource(database)
                instanceof ConnectionHolder holder
        ? holder.getConnectionHandle()
        : null;
  }

  boolean hasImmediateAppends() {
    return commits.hasImmediateAppends();
  }

  /** Defers this and all later appends, if the transaction is of their database. */
  void deferIfApplicable(DataSource outboxDatabase, Connection connection, boolean published) {
    if (deferredAppends == null
        && !deferredWritten
        && outboxDatabase.equals(database)
        && commits.defersAppend(published)) {
      deferredAppends = new DeferredAppends(connection);
      deferredAppends.bindToThread();
    }
  }

  boolean hasDeferredMessages() {
    return deferredAppends != null && !deferredAppends.isEmpty();
  }

  /** Has a check run after Hibernate's last write and the appends; false without Hibernate. */
  boolean checkAfterHibernate(Runnable check) {
    boolean possible = commits.isHibernate();
    if (possible) {
      lastCheck = check;
    }
    return possible;
  }

  /** Writes the deferred appends. Later appends of the transaction are written at once. */
  void writeDeferred() {
    DeferredAppends last = deferredAppends;
    unbindDeferred();
    deferredWritten = true;
    // A callback may have caught a failure.
    appendedByOutbox.values().forEach(AppendedMessages::requireNoFailure);

    try {
      if (last != null) {
        last.writeBeforeCommit();
      }
    } catch (SQLException failure) {
      throw AppendedMessages.translateException(
          "Writing the appended messages before the commit", failure);
    }
    lastCheck.run();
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

    unbindDeferred();
    INNERMOST.set(enclosing);
  }

  private void unbindDeferred() {
    if (deferredAppends != null) {
      deferredAppends.unbindFromThread();
      deferredAppends = null;
    }
  }
}
