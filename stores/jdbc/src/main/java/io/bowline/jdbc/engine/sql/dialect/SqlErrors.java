// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import static io.bowline.jdbc.engine.sql.driver.JdbcCalls.sqlStateOf;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;

/** What the errors of one database and its drivers mean. Pure. */
public abstract class SqlErrors {
  /**
   * Classes of SQL states that leave the result of a commit open: general errors, interruptions,
   * and faults of the server. Any other names what is wrong with the handler's changes, as found by
   * a deferred constraint or trigger, or by statements that a manager runs at the commit.
   */
  private static final Set<String> UNCERTAIN_COMMIT_STATE_CLASSES =
      Set.of("HY", "S1", "57", "58", "70", "XX");

  /** Classifies a failure of a database. */
  public final DatabaseFailureKind classify(SQLException failure) {
    if (isConflict(failure)) {
      return DatabaseFailureKind.CONFLICT;
    }
    if (isConnectionBroken(failure) || isStandardConnectionFailure(failure)) {
      return DatabaseFailureKind.CONNECTION_BROKEN;
    }
    return isUnableToWrite(failure)
        ? DatabaseFailureKind.UNABLE_TO_WRITE
        : DatabaseFailureKind.OTHER;
  }

  /**
   * Classifies a failed commit. Unless the database refused it because of the handler's changes, it
   * may have succeeded, as after a broken connection.
   */
  public final DatabaseFailureKind classifyCommitFailure(SQLException failure) {
    DatabaseFailureKind kind = classify(failure);
    String state = failure.getSQLState();
    boolean refused =
        state != null
            && state.length() > 1
            && !UNCERTAIN_COMMIT_STATE_CLASSES.contains(state.substring(0, 2));
    return kind == DatabaseFailureKind.OTHER && !refused
        ? DatabaseFailureKind.CONNECTION_BROKEN
        : kind;
  }

  /**
   * Whether the SQL state or JDBC's exception class shows a broken connection. The class is not
   * always enough: MariaDB's driver throws a transient connection exception for each state it does
   * not know.
   */
  public static boolean isStandardConnectionFailure(SQLException failure) {
    return sqlStateOf(failure).startsWith("08")
        || failure instanceof SQLRecoverableException
        || (failure instanceof SQLTransientConnectionException && failure.getErrorCode() == 0)
        || failure instanceof SQLNonTransientConnectionException;
  }

  /** Whether a transaction that failed by this may succeed if it is repeated from the start. */
  public final boolean isRetryable(SQLException failure) {
    return isConflict(failure)
        // Another transaction has inserted the row meanwhile.
        || sqlStateOf(failure).startsWith("23");
  }

  /**
   * Whether the connection is of no more use, though another one may be: it is broken, or its
   * server can only read.
   */
  public final boolean needsNewConnection(SQLException failure) {
    return sqlStateOf(failure).startsWith("08")
        || isConnectionBroken(failure)
        || isReadOnly(failure);
  }

  /** Whether a transaction lost against another: serialization failure, deadlock, lock timeout. */
  public boolean isConflict(SQLException failure) {
    return sqlStateOf(failure).equals("40001");
  }

  /**
   * Whether the database has aborted a transaction only to uphold its isolation level. Deadlocks,
   * lock timeouts and version checks are other conflicts.
   */
  public boolean isSerializationFailure(SQLException failure) {
    return false;
  }

  /** Whether a lock was not granted in time, or at once for a statement that does not wait. */
  public abstract boolean isLockTimeout(SQLException failure);

  /** Whether the database rolled a transaction back: serialization failure, deadlock. */
  public final boolean isRolledBack(SQLException failure) {
    return sqlStateOf(failure).startsWith("40");
  }

  /**
   * Whether the failure means exactly that a row with this key exists. Taking another error for a
   * duplicate would lose a message.
   */
  public boolean isDuplicateKey(SQLException failure) {
    return sqlStateOf(failure).equals("23505");
  }

  /** Whether the connection is broken or the server is going down, beyond the standard states. */
  public abstract boolean isConnectionBroken(SQLException failure);

  /** Whether the database cannot write anything: no space, no memory, read-only. */
  public abstract boolean isUnableToWrite(SQLException failure);

  /** Whether the server can only read, as a replica does, or a primary that was replaced. */
  public abstract boolean isReadOnly(SQLException failure);

  /**
   * Returns advice to append to the message of a failure that a database or driver setting causes;
   * empty for other failures.
   */
  public String adviceFor(SQLException failure) {
    return "";
  }

  /** Whether the account lacks a right to a table or a column. */
  public abstract boolean isAccessDenied(SQLException failure);

  /** Whether a table does not exist. */
  public abstract boolean isMissingTable(SQLException failure);

  /** Whether the database does not know the index that a hint names. */
  public boolean isMissingIndex(SQLException failure) {
    return false;
  }

  /** Whether the database has ended a deadlock by aborting the transaction, and says so. */
  public boolean isDeadlock(SQLException failure) {
    return false;
  }

  /** Whether the database refuses a table that is newer than the transaction's first read. */
  public boolean isTableNewerThanSnapshot(SQLException failure) {
    return false;
  }
}
