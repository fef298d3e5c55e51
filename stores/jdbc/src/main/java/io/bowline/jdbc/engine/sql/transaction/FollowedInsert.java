// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.statement.SqlCondition;
import io.bowline.jdbc.engine.sql.watch.FirstStatement;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;

/**
 * An insert in whose round trip a statement of the application follows. The insert ignores no
 * duplicate, so that statement runs only after it has succeeded. The client sets no time limit,
 * which would cover both. A transaction with a {@link ScriptedSession} is one of MariaDB.
 *
 * @param isInserted holds if the insert has succeeded
 */
public record FollowedInsert(
    FirstStatement following, boolean returnsRows, SqlCondition isInserted) {
  /** Inside a compound statement, MariaDB would ignore this limit of the session. */
  private static final String REFUSE_SELECT_LIMIT =
      "if @@sql_select_limit < 18446744073709551615 then signal sqlstate '45B03'; end if";

  /** The script has failed, and the row is not known to exist. */
  public static final class Failed extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Whether the following statement may not have this failure by itself. */
    public final boolean isRefusal;

    public final SQLException ofDatabase;

    private Failed(SQLException cause, boolean isRefusal) {
      super(null, null, false, false);
      this.ofDatabase = QuotedValues.removeFrom(cause);
      this.isRefusal = isRefusal;
    }
  }

  /**
   * PostgreSQL's driver sends each statement as a request of its own, and a blank would shift the
   * position in an error. MariaDB adds up the counts of a script, except where rows are returned.
   */
  PreparedStatement prepare(Transaction transaction, String insert, int parameters)
      throws SQLException {
    ScriptedSession session = transaction.findScriptedSession().orElse(null);
    String counted = insert + " returning @@server_id";
    String line = following.sql() + "\n"; // it may end with a comment
    String script =
        session == null
            ? insert + ";" + following.sql()
            : returnsRows
                ? session.takeSetupWith(REFUSE_SELECT_LIMIT, counted, line)
                : session.takeSetupWith(counted, line, "select row_count()");
    return following.prepareScript(script, parameters);
  }

  /**
   * Returns false if only the following statement has failed, and the transaction goes on.
   *
   * @throws Failed after any other failure
   */
  boolean tryExecute(Transaction transaction, PreparedStatement script) {
    try {
      script.execute();
      return true;
    } catch (SQLException failure) {
      following.recordFailure(failure);
      if (transaction.findScriptedSession().isEmpty()) {
        throw new Failed(failure, JdbcCalls.sqlStateOf(failure).equals("25001"));
      }
      boolean isRefusal =
          transaction.dialect().errors().classify(failure) == DatabaseFailureKind.OTHER;
      transaction.recordServerName(
          findServerWithRow(transaction).orElseThrow(() -> new Failed(failure, isRefusal)));
      return false;
    }
  }

  private Optional<String> findServerWithRow(Transaction transaction) {
    try {
      return transaction.queryFirst(
          "select @@server_id from dual where " + isInserted.sql(),
          row -> row.getString(1),
          isInserted.values().toArray());
    } catch (SQLException _) {
      return Optional.empty(); // a pool closes the connection after some failures
    }
  }

  /** Reads on from the result of the insert. */
  void readResults(Transaction transaction, PreparedStatement script) throws SQLException {
    boolean isCompound = transaction.findScriptedSession().isPresent();
    if (isCompound) {
      transaction.recordServerName(readOnlyValue(script));
    }
    script.getMoreResults();
    if (isCompound && !returnsRows) {
      following.recordResult(null, Long.parseLong(readOnlyValue(script)));
    } else {
      following.recordResult(script.getResultSet(), script.getLargeUpdateCount());
    }
  }

  private static String readOnlyValue(PreparedStatement script) throws SQLException {
    try (ResultSet row = script.getResultSet()) {
      row.next();
      return row.getString(1);
    }
  }
}
