// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.consumer.Postponed;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.engine.store.InboxFailureAction.TransactionPhase;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.transaction.TransactionIntegrityCheck;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One attempt that failed, and what kind of failure that was.
 *
 * @param databaseInfo where the database is, if that is known
 * @param handlerTimedOut whether the handler had run for as long as the timeout
 * @param observedFailure what ended the transaction, if the handler's connection has shown that
 */
record AttemptFailure(
    TransactionPhase phase,
    DatabaseFailureKind kind,
    Throwable thrown,
    @Nullable DatabaseInfo databaseInfo,
    boolean handlerTimedOut,
    @Nullable SQLException observedFailure) {
  AttemptFailure(
      TransactionPhase phase,
      DatabaseFailureKind kind,
      Throwable thrown,
      @Nullable DatabaseInfo databaseInfo) {
    this(phase, kind, thrown, databaseInfo, false, null);
  }

  /** Classifies an exception by the first SQL exception among its causes. */
  static AttemptFailure classify(
      TransactionPhase phase, Throwable failure, @Nullable DatabaseInfo databaseInfo) {
    DatabaseFailureKind kind =
        databaseInfo == null
            ? DatabaseFailureKind.OTHER
            : SqlFailureClassifier.findSqlException(failure)
                .map(sqlFailure -> databaseInfo.dialect().errors().classify(sqlFailure))
                .orElse(DatabaseFailureKind.OTHER);
    return new AttemptFailure(phase, kind, failure, databaseInfo);
  }

  /** Whether recording the next message may fail too. */
  boolean showsTroubleOfDatabase() {
    return phase == TransactionPhase.CONNECT
        || phase == TransactionPhase.BEFORE_HANDLER
        || kind == DatabaseFailureKind.CONNECTION_BROKEN
        || kind == DatabaseFailureKind.UNABLE_TO_WRITE;
  }

  boolean isSerializationFailure() {
    return databaseInfo != null
        && TransactionConflictTracker.isSerializationFailure(
            databaseInfo.dialect(), Objects.requireNonNullElse(observedFailure, thrown));
  }

  boolean isLockTimeout() {
    return databaseInfo != null
        && TransactionConflictTracker.isLockTimeout(
            databaseInfo.dialect(), Objects.requireNonNullElse(observedFailure, thrown));
  }

  /**
   * Whether the handler's transaction has lost a conflict with another transaction, or did not get
   * a lock.
   */
  boolean isConflict() {
    return (phase == TransactionPhase.HANDLER || phase == TransactionPhase.COMMIT)
        && (kind == DatabaseFailureKind.CONFLICT
            || (kind == DatabaseFailureKind.OTHER
                && TransactionConflictTracker.isFrameworkConflict(thrown)))
        && !(thrown instanceof TransactionIntegrityCheck.Ended)
        && !TransactionConflictTracker.isOutcomeChosenByHandler(thrown);
  }

  /**
   * Reports this failure of the database to the consumer. A conflict or a wait for a lock is
   * reported as such: it concerns one row, and an operator must look for the other transaction.
   */
  void reportToConsumer() {
    SQLException cause =
        observedFailure != null
            ? observedFailure
            : SqlFailureClassifier.findSqlException(thrown).orElse(null);
    boolean waitedForLock =
        kind == DatabaseFailureKind.OTHER
            && cause != null
            && LockWaitTimeout.isCancelledStatement(cause);
    if (kind == DatabaseFailureKind.CONFLICT || waitedForLock) {
      HandlerCallContext.recordPossibleLockWait();
    } else if (!(thrown instanceof Postponed)) {
      HandlerCallContext.recordDatabaseFailure(
          cause == null
              ? thrown.getClass().getName()
              : SqlFailureClassifier.describeWithoutMessage(cause));
    }
  }

  void rethrow() throws Exception {
    if (thrown instanceof Error error) {
      throw error;
    }
    throw (Exception) thrown;
  }
}
