// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.jspecify.annotations.Nullable;

/**
 * Proves before a commit that the transaction survived the user code that ran in it. A commit that
 * returns does not: PostgreSQL's driver silently rolls back a transaction in which a statement
 * failed, and after a deadlock the other databases run later statements in a new transaction.
 *
 * <p>As long as every statement is observed and succeeds, the proof costs no round trip. Otherwise
 * the database is asked for evidence: a row that the transaction wrote first or, if there is none,
 * a mark that is set before the doubt can arise. For the thread of the transaction.
 */
public final class TransactionIntegrityCheck {
  private static final String CAUGHT_FAILURE_ADVICE =
      ". Nothing more is committed. Let the exception propagate, or avoid it (insert … on conflict"
          + " do nothing; on duplicate key update; merge), or set a savepoint before the statement"
          + " and roll back to it. No savepoint survives a deadlock, except on PostgreSQL";

  /** The SQL state of a transaction that was rolled back for an unknown reason. */
  private static final String ROLLED_BACK_SQL_STATE = "40000";

  private final Connection connection;
  private final Dialect dialect;
  private final @Nullable String evidenceSavepointName;
  private @Nullable NoRollbackEvidence notRolledBackEvidence;
  private boolean mustCheckForRollback;
  private @Nullable SQLException observedFailure;
  private @Nullable SQLException fatalFailure;
  private boolean hasSavepointSinceFatalFailure;

  private TransactionIntegrityCheck(
      Connection connection,
      Dialect dialect,
      @Nullable String evidenceSavepointName,
      @Nullable NoRollbackEvidence notRolledBackEvidence) {
    this.connection = connection;
    this.dialect = dialect;
    this.evidenceSavepointName = evidenceSavepointName;
    this.notRolledBackEvidence = notRolledBackEvidence;
  }

  /** Creates the check for a transaction that has written a row before the user code runs. */
  public static TransactionIntegrityCheck withRowEvidence(
      Connection connection, Dialect dialect, NoRollbackEvidence rowExists) {
    return new TransactionIntegrityCheck(connection, dialect, null, rowExists);
  }

  /**
   * Creates the check for a transaction without a row as evidence. When necessary, the check sets a
   * mark, such as a savepoint, that a rollback would remove.
   *
   * @param savepointName an SQL identifier that no enclosing check of this transaction uses
   */
  public static TransactionIntegrityCheck withMarkEvidence(
      Connection connection, Dialect dialect, String savepointName) {
    return new TransactionIntegrityCheck(connection, dialect, savepointName, null);
  }

  /** Fails if the watch of this connection has seen a failure that undid the transaction. */
  public static void verifyNotRestarted(Connection connection, Dialect dialect)
      throws SQLException {
    ConnectionWatch watch = ConnectionWatch.behindGuard(connection).orElse(null);
    if (watch == null) {
      return;
    }
    for (SQLException failure : watch.failures()) {
      if (dialect.transactionControl().hasRestartedTransaction(watch.connection(), failure)) {
        throw abortedTransactionError(dialect, failure);
      }
    }
  }

  /**
   * Fails if a caught failure is known, without a round trip, to have undone the transaction. Does
   * nothing in a database that Bowline does not support.
   */
  public static void verifyNoFailureWasCaught(Connection connection) throws SQLException {
    Dialect dialect = Dialects.find(connection.getMetaData()).orElse(null);
    if (dialect != null) {
      verifyNotRestarted(connection, dialect);
      if (dialect.transactionControl().isAborted(connection)) {
        throw abortedTransactionError(dialect, null);
      }
    }
  }

  /**
   * Called before user code can use the connection without Bowline seeing its statements. The check
   * before the commit must then look for a rollback.
   */
  public void beforeUnobservedAccess() throws SQLException {
    ensureRollbackIsDetectable();
    mustCheckForRollback = true;
  }

  /**
   * Called before user code calls a stored procedure, which may catch a failure and roll back. Only
   * a row that the transaction wrote can distinguish that from a commit by the procedure.
   */
  void beforeProcedure() {
    mustCheckForRollback |=
        evidenceSavepointName == null && !dialect.transactionControl().failureEndsTransaction();
  }

  void beforeBatch() throws SQLException {
    if (dialect.transactionControl().hidesFailuresInBatch()) {
      ensureRollbackIsDetectable();
    }
  }

  /**
   * Called before the user code sets a savepoint. Sets the mark by which a full rollback is
   * detected, since a mark that was set later would disappear with that savepoint.
   */
  void beforeSavepoint() throws SQLException {
    hasSavepointSinceFatalFailure = true;
    if (!dialect.transactionControl().failureEndsTransaction()) {
      ensureRollbackIsDetectable();
    }
  }

  private void ensureRollbackIsDetectable() throws SQLException {
    if (notRolledBackEvidence == null && evidenceSavepointName != null) {
      notRolledBackEvidence =
          dialect
              .transactionControl()
              .markTransactionToDetectEnd(connection, evidenceSavepointName);
    }
  }

  /**
   * Called after a rollback to a savepoint, to forget the failures that it has undone. A savepoint
   * from before a failure exists only if the transaction survived that failure.
   */
  void onRollbackToSavepoint() {
    observedFailure = null;
    if (!hasSavepointSinceFatalFailure) {
      fatalFailure = null;
    }
  }

  /** The user code ended the transaction deliberately, so the next one is checked instead. */
  void resetForNextTransaction() {
    notRolledBackEvidence = null;
    mustCheckForRollback = false;
    observedFailure = null;
    fatalFailure = null;
  }

  /** Records that a JDBC call of the user code has failed, which may have ended the transaction. */
  void onCallFailed(SQLException thrown) {
    if (observedFailure == null || !dialect.transactionControl().failureEndsTransaction()) {
      observedFailure = thrown;
    }
    mustCheckForRollback |= !dialect.transactionControl().failureEndsTransaction();
    for (SQLException failure : SqlFailureClassifier.chainedFailures(thrown)) {
      DatabaseFailureKind kind = dialect.errors().classify(failure);
      if (fatalFailure == null
          && (kind == DatabaseFailureKind.CONFLICT
              || kind == DatabaseFailureKind.CONNECTION_BROKEN)) {
        fatalFailure = failure;
        hasSavepointSinceFatalFailure = false;
      }
    }
  }

  /** Whether statements may have run whose text or outcome was not seen. */
  public boolean hasUnobservedStatements() {
    return mustCheckForRollback;
  }

  /** The observed failure after which the transaction must be repeated; null if there is none. */
  public @Nullable SQLException fatalFailure() {
    return fatalFailure;
  }

  /**
   * Checks that a commit would commit all that was done in the transaction.
   *
   * @throws Ended if the transaction ended for a reason that was not observed
   * @throws SQLException with the state of the caught failure, if a repetition may avoid that
   */
  public void verifyIntact() throws SQLException {
    verifyNotAborted();
    if (mustCheckForRollback && notRolledBackEvidence != null && !notRolledBackEvidence.exists()) {
      throw new Ended(observedFailure);
    }
  }

  /**
   * Checks that no failed statement has aborted the transaction. Unlike {@link #verifyIntact}, it
   * does not look for an unobserved rollback, and may be called repeatedly.
   */
  public void verifyNotAborted() throws SQLException {
    if (fatalFailure != null) {
      throw abortedTransactionError(dialect, fatalFailure);
    }
    if (dialect.transactionControl().isAborted(connection)) {
      throw abortedTransactionError(dialect, observedFailure);
    }
  }

  private static SQLException abortedTransactionError(
      Dialect dialect, @Nullable SQLException cause) {
    String message =
        "A statement failed and aborted the transaction, but the code that runs in it caught the"
            + " exception and continued"
            + CAUGHT_FAILURE_ADVICE
            + describeCause(cause);
    return cause == null || dialect.errors().classify(cause) == DatabaseFailureKind.OTHER
        ? new SQLTransactionRollbackException(message, ROLLED_BACK_SQL_STATE, cause)
        : new SQLTransactionRollbackException(
            message, cause.getSQLState(), cause.getErrorCode(), cause);
  }

  private static String describeCause(@Nullable SQLException cause) {
    return cause == null ? "" : ". The database said: " + cause.getMessage();
  }

  /** The error for a transaction whose evidence is gone, although no failure was seen. */
  public static Ended endedError() {
    return new Ended(null);
  }

  /** The transaction ended while user code ran in it. */
  public static final class Ended extends SQLTransactionRollbackException {
    private static final long serialVersionUID = 1;

    private Ended(@Nullable SQLException cause) {
      super(
          "The transaction ended while code was running in it, and that code continued: it caught a"
              + " deadlock, or ended the transaction itself"
              + CAUGHT_FAILURE_ADVICE
              + describeCause(cause),
          ROLLED_BACK_SQL_STATE,
          cause);
    }
  }
}
