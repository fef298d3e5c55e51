// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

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
public final class TransactionCheck {
  private static final String CAUGHT_FAILURE_ADVICE =
      ". Nothing more is committed. Let the exception propagate, or avoid it (insert … on conflict"
          + " do nothing; on duplicate key update; merge), or set a savepoint before the statement"
          + " and roll back to it. No savepoint survives a deadlock, except on PostgreSQL";

  /** The SQL state of a transaction that was rolled back for an unknown reason. */
  private static final String ROLLED_BACK_STATE = "40000";

  private final Connection connection;
  private final Dialect dialect;
  private final @Nullable String markName;
  private @Nullable Evidence evidence;
  private boolean needsEvidence;
  private @Nullable SQLException observedFailure;
  private @Nullable SQLException fatalFailure;
  private boolean savepointSinceFatal;

  /** Something in the database that disappears if the transaction is rolled back. */
  public interface Evidence {
    /** Evidence that never exists, and so proves nothing. */
    Evidence NONE = () -> false;

    /** Whether the evidence still exists in the database. May be called only once. */
    boolean exists() throws SQLException;

    /** Combines two pieces of evidence; the other one is checked only if this one is missing. */
    default Evidence or(Evidence other) {
      return () -> exists() || other.exists();
    }
  }

  private TransactionCheck(
      Connection connection,
      Dialect dialect,
      @Nullable String markName,
      @Nullable Evidence evidence) {
    this.connection = connection;
    this.dialect = dialect;
    this.markName = markName;
    this.evidence = evidence;
  }

  /** Creates the check for a transaction that has written a row before the user code runs. */
  public static TransactionCheck withRowEvidence(
      Connection connection, Dialect dialect, Evidence row) {
    return new TransactionCheck(connection, dialect, null, row);
  }

  /**
   * Creates the check for a transaction without a row as evidence. It sets a mark when necessary.
   *
   * @param name an SQL identifier that no enclosing check of this transaction uses
   */
  public static TransactionCheck withMarkEvidence(
      Connection connection, Dialect dialect, String name) {
    return new TransactionCheck(connection, dialect, name, null);
  }

  /** From now on the user code can reach the connection without being observed. */
  public void beforeUnobservedAccess() throws SQLException {
    markIfNoEvidence();
    needsEvidence = true;
  }

  /**
   * A procedure may catch a failure and roll back. Only a row can distinguish that from its commit.
   */
  void beforeProcedure() {
    needsEvidence |= markName == null && !dialect.failureEndsTransaction();
  }

  void beforeBatch() throws SQLException {
    if (dialect.hidesFailuresInBatch()) {
      markIfNoEvidence();
    }
  }

  /**
   * Marks the transaction before the user code sets a savepoint, since a later mark would disappear
   * with that savepoint.
   */
  void beforeSavepoint() throws SQLException {
    savepointSinceFatal = true;
    if (!dialect.failureEndsTransaction()) {
      markIfNoEvidence();
    }
  }

  private void markIfNoEvidence() throws SQLException {
    if (evidence == null && markName != null) {
      evidence = dialect.markTransaction(connection, markName);
    }
  }

  /** A savepoint from before a failure exists only if the transaction survived that failure. */
  void onRollbackToSavepoint() {
    observedFailure = null;
    if (!savepointSinceFatal) {
      fatalFailure = null;
    }
  }

  /** The user code ended the transaction deliberately, so the next one is checked instead. */
  void resetForNextTransaction() {
    evidence = null;
    needsEvidence = false;
    observedFailure = null;
    fatalFailure = null;
  }

  /** A call of the user code failed. */
  void onCallFailed(SQLException thrown) {
    if (observedFailure == null || !dialect.failureEndsTransaction()) {
      observedFailure = thrown;
    }
    needsEvidence |= !dialect.failureEndsTransaction();
    for (SQLException one : SqlFailure.chainedFailures(thrown)) {
      SqlFailure kind = SqlFailure.classify(dialect, one);
      if (fatalFailure == null && (kind == SqlFailure.LOST || kind == SqlFailure.BROKEN)) {
        fatalFailure = one;
        savepointSinceFatal = false;
      }
    }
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
    if (needsEvidence && evidence != null && !evidence.exists()) {
      throw new Ended(observedFailure);
    }
  }

  /** The part of {@link #verifyIntact} that asks for no evidence, and so may be repeated. */
  public void verifyNotAborted() throws SQLException {
    if (fatalFailure != null) {
      throw abortedTransactionError(fatalFailure);
    }
    if (dialect.isAborted(connection)) {
      throw abortedTransactionError(observedFailure);
    }
  }

  private SQLException abortedTransactionError(@Nullable SQLException cause) {
    String message =
        "A statement failed and aborted the transaction, but the code that runs in it caught the"
            + " exception and continued"
            + CAUGHT_FAILURE_ADVICE
            + describeCause(cause);
    return cause == null || SqlFailure.classify(dialect, cause) == SqlFailure.OTHER
        ? new SQLTransactionRollbackException(message, ROLLED_BACK_STATE, cause)
        : new SQLTransactionRollbackException(
            message, cause.getSQLState(), cause.getErrorCode(), cause);
  }

  private static String describeCause(@Nullable SQLException cause) {
    return cause == null ? "" : ". The database said: " + cause.getMessage();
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
          ROLLED_BACK_STATE,
          cause);
    }
  }
}
