// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.engine.CauseChain;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds out what a failure of a database means, such as for its transaction. Pure. */
public final class SqlFailureClassifier {
  /**
   * Classes of SQL states that leave the result of a commit open: general errors, interruptions,
   * and faults of the server. Any other names what is wrong with the handler's changes, as found by
   * a deferred constraint or trigger, or by statements that a manager runs at the commit.
   */
  private static final Set<String> UNCERTAIN_COMMIT_STATE_CLASSES =
      Set.of("HY", "S1", "57", "58", "70", "XX");

  /**
   * The most failures that are read by {@code getNextException}, since their chain may be circular.
   */
  private static final int MAX_CHAINED_FAILURES = 100_000;

  /** The codes of a missing right: two of MariaDB and MySQL, and that of H2. */
  private static final Set<Integer> ACCESS_DENIED_CODES = Set.of(1142, 1143, 90_096);

  private SqlFailureClassifier() {}

  /** Classifies a failure of a database. */
  public static DatabaseFailureKind classify(Dialect dialect, SQLException failure) {
    if (dialect.isConflict(failure)) {
      return DatabaseFailureKind.CONFLICT;
    }
    if (dialect.isConnectionBroken(failure) || isStandardConnectionFailure(failure)) {
      return DatabaseFailureKind.CONNECTION_BROKEN;
    }
    return dialect.isUnableToWrite(failure)
        ? DatabaseFailureKind.UNABLE_TO_WRITE
        : DatabaseFailureKind.OTHER;
  }

  /** Whether a connection has failed, to a database of any kind. */
  public static boolean isConnectionBroken(SQLException failure) {
    return isStandardConnectionFailure(failure)
        || Dialects.all().stream().anyMatch(dialect -> dialect.isConnectionBroken(failure));
  }

  /**
   * Whether the SQL state or JDBC's exception class shows a broken connection. The class is not
   * always enough: MariaDB's driver throws a transient connection exception for each state it does
   * not know.
   */
  private static boolean isStandardConnectionFailure(SQLException failure) {
    return Dialect.sqlStateOf(failure).startsWith("08")
        || failure instanceof SQLRecoverableException
        || (failure instanceof SQLTransientConnectionException && failure.getErrorCode() == 0)
        || failure instanceof SQLNonTransientConnectionException;
  }

  /** Whether the account lacks a right to a table or a column. */
  public static boolean isAccessDenied(SQLException failure) {
    return Dialect.sqlStateOf(failure).equals("42501")
        || ACCESS_DENIED_CODES.contains(failure.getErrorCode());
  }

  /** Whether a table does not exist: by the state of PostgreSQL, or those of the others. */
  public static boolean isMissingTable(SQLException failure) {
    return Dialect.sqlStateOf(failure).matches("42P01|42S0[234]");
  }

  /** Whether MariaDB or MySQL does not know the index that a hint names. */
  public static boolean isMissingIndex(SQLException failure) {
    return failure.getErrorCode() == MysqlDialect.NO_SUCH_INDEX_CODE;
  }

  /** Whether PostgreSQL, MariaDB or MySQL has ended a deadlock by aborting the transaction. */
  public static boolean isDeadlock(SQLException failure) {
    return Dialect.sqlStateOf(failure).equals(PostgresqlDialect.DEADLOCK_SQL_STATE)
        || failure.getErrorCode() == MysqlDialect.DEADLOCK_CODE;
  }

  /** Whether MariaDB or MySQL refuses a table that is newer than the transaction's first read. */
  public static boolean isTableNewerThanSnapshot(SQLException failure) {
    return failure.getErrorCode() == MysqlDialect.TABLE_DEFINITION_CHANGED_CODE;
  }

  /** A failure and those that are chained to it: a batch may have one for each statement. */
  public static List<SQLException> chainedFailures(SQLException failure) {
    List<SQLException> chain = new ArrayList<>();
    for (SQLException next = failure;
        next != null && chain.size() < MAX_CHAINED_FAILURES;
        next = next.getNextException()) {
      chain.add(next);
    }
    return chain;
  }

  /** Finds the first SQLException among a failure and its causes. */
  public static Optional<SQLException> findSqlException(Throwable failure) {
    return CauseChain.find(failure, SQLException.class);
  }

  /** Names a failure by its class and codes. Its message is left out, since it may quote data. */
  public static String describeWithoutMessage(SQLException failure) {
    return failure.getClass().getName()
        + (failure.getSQLState() == null ? "" : ", SQL state " + failure.getSQLState())
        + (failure.getErrorCode() == 0 ? "" : ", error code " + failure.getErrorCode());
  }

  /**
   * Returns advice to append to the message of a failure that a database or driver setting causes;
   * empty for other failures.
   */
  public static String adviceFor(Throwable failure) {
    return findSqlException(failure).stream()
        .flatMap(cause -> Dialects.all().stream().map(dialect -> dialect.adviceFor(cause)))
        .collect(Collectors.joining());
  }

  /**
   * Classifies a failed commit. Unless the database refused it because of the handler's changes, it
   * may have succeeded, as after a broken connection.
   */
  public static DatabaseFailureKind classifyCommitFailure(Dialect dialect, SQLException failure) {
    DatabaseFailureKind kind = classify(dialect, failure);
    String state = failure.getSQLState();
    boolean refused =
        state != null
            && state.length() > 1
            && !UNCERTAIN_COMMIT_STATE_CLASSES.contains(state.substring(0, 2));
    return kind == DatabaseFailureKind.OTHER && !refused
        ? DatabaseFailureKind.CONNECTION_BROKEN
        : kind;
  }
}
