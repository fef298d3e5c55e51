// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Makes a commit fail while an inbox's transaction has the records of messages that are not handled
 * yet. PostgreSQL runs the query of a cursor {@code with hold} at the commit, and rolls back if it
 * fails. The other databases have no such means, so their messages share no transaction. For the
 * thread of the transaction.
 */
public final class CommitBlocker {
  /**
   * The end of an error message, after "but", that explains why several messages cannot share a
   * transaction on MariaDB and MySQL.
   */
  public static final String UNSUPPORTED_DATABASE_REASON =
      "on MariaDB and MySQL a commit in a procedure or by DDL cannot be prevented, and would lose"
          + " the other messages of the transaction. Take a List instead";

  private static final String BLOCKED_COMMIT_MESSAGE =
      "A listener with messages-per-transaction ended the transaction that other messages share."
          + " Leave that to the transaction manager, or remove the property";

  /** PostgreSQL does not evaluate {@code concat} in advance, and its error quotes the reason. */
  private static final String DECLARE_COMMIT_BLOCKING_CURSOR =
      "declare bowline_shared no scroll cursor with hold for select concat('%s')::int"
          .formatted(BLOCKED_COMMIT_MESSAGE);

  private final Connection connection;
  private final Dialect dialect;

  private CommitBlocker(Connection connection, Dialect dialect) {
    this.connection = connection;
    this.dialect = dialect;
  }

  /** Whether {@link #blockCommits} accepts the database with this product name. */
  public static boolean supportsDatabase(String productName) {
    return productName.equalsIgnoreCase("PostgreSQL");
  }

  /** Whether {@link #blockCommits} accepts a database of this dialect. */
  public static boolean supportsDialect(Dialect dialect) {
    return dialect.equals(Dialects.POSTGRESQL);
  }

  /** Blocks commits until {@link #allowCommit} or a rollback. */
  public static CommitBlocker blockCommits(Connection connection) throws SQLException {
    Dialect dialect = Dialects.of(connection.getMetaData());
    if (!supportsDialect(dialect)) {
      throw new IllegalStateException(
          "A listener has messages-per-transaction, but " + UNSUPPORTED_DATABASE_REASON);
    }
    JdbcCalls.execute(connection, DECLARE_COMMIT_BLOCKING_CURSOR);
    return new CommitBlocker(connection, dialect);
  }

  /**
   * Checks that commits are still blocked. Fails if the transaction has ended, since the next one
   * has no block. Unless the driver knows that the inbox's transaction is still open, this takes a
   * round trip to find the blocking cursor.
   */
  public void verifyStillBlocking() throws SQLException {
    if (dialect.transactionControl().isTransactionAliveFlagRaised(connection)) {
      return;
    }
    try {
      // Moving by 0 rows does not run the cursor's query.
      JdbcCalls.execute(connection, "move 0 in bowline_shared");
    } catch (SQLException missing) {
      throw new SQLException(
          BLOCKED_COMMIT_MESSAGE + ". It may also have caught the exception of a statement",
          missing);
    }
  }

  /** Allows the commit. Fails if the transaction has ended. */
  public void allowCommit() throws SQLException {
    JdbcCalls.execute(connection, "close bowline_shared");
  }
}
