// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/** Transactions that change business data and append messages about it. */
final class OutboxTransaction {
  private static final String MARK = "bowline_outbox";

  /** How many calls of this thread enclose the current one; they may share its transaction. */
  private static final ThreadLocal<Integer> DEPTH = ThreadLocal.withInitial(() -> 0);

  private OutboxTransaction() {}

  /**
   * Checks that a transaction is open.
   *
   * @throws IllegalStateException if the connection is in auto-commit mode
   */
  static void required(Connection connection, String outbox) throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "Appending to outbox "
              + outbox
              + " on a connection that commits each statement by itself: open the transaction of"
              + " the business change first, by setAutoCommit(false)");
    }
  }

  /**
   * Runs work and commits it, or rolls it back if it throws. If the transaction lost against
   * another one, it is repeated from the start.
   */
  static <T> T run(DataSource database, OutboxWork<T> work) throws Exception {
    for (int attempt = 1; ; attempt++) {
      BorrowedConnection borrowed = lent(database.getConnection());
      Connection connection = borrowed.connection();
      TransactionCheck check = TransactionCheck.byMark(connection, borrowed.dialect(), MARK);
      try {
        T result = work.in(GuardedConnection.observed(connection, borrowed.dialect(), check));
        check.verify();
        connection.commit();
        return result;
      } catch (Throwable failure) {
        Transactions.rollBack(connection, failure);
        Optional<SQLException> cause =
            Optional.ofNullable(check.fatal()).or(() -> SqlFailure.in(failure));
        boolean lost = cause.filter(borrowed.dialect()::lost).isPresent();
        if (!lost || attempt == Transactions.ATTEMPTS) {
          throw failure;
        }
      } finally {
        borrowed.giveBack();
      }
    }
  }

  /** The same in a transaction of a manager. It is not repeated, since it may be the caller's. */
  static <T> T run(ManagedTransactions manager, OutboxWork<T> work) throws Exception {
    List<T> result = new ArrayList<>(1);
    manager.run(
        Duration.ofSeconds(Transactions.NETWORK_SECONDS),
        connection -> result.add(checked(connection, work)));
    return result.get(0);
  }

  /** The work can reach the connection through the manager, so nothing is observed. */
  private static <T> T checked(Connection connection, OutboxWork<T> work) throws Exception {
    Dialect dialect = Dialects.of(connection.getMetaData());
    int depth = DEPTH.get();
    TransactionCheck check = TransactionCheck.byMark(connection, dialect, MARK + "_" + depth);
    check.unobserved();
    DEPTH.set(depth + 1);
    try {
      T result = work.in(connection);
      check.verify();
      return result;
    } finally {
      DEPTH.set(depth);
    }
  }

  /** Uses the isolation level of the data source, since the work is the caller's. */
  private static BorrowedConnection lent(Connection connection) throws SQLException {
    try {
      return BorrowedConnection.asItIs(connection, Dialects.of(connection.getMetaData()));
    } catch (Throwable failure) {
      Transactions.close(connection, failure);
      throw failure;
    }
  }

  /** Adds what to do to the failure, if the transaction lost against another one. */
  static SQLException explained(SQLException failure, Dialect dialect, String outbox) {
    return dialect.lost(failure)
        ? new SQLTransactionRollbackException(
            "Appending to outbox "
                + outbox
                + " lost against another transaction, which appended to the same key: roll back,"
                + " and repeat the whole transaction. At READ COMMITTED it waits instead. The"
                + " database says: "
                + failure.getMessage(),
            failure.getSQLState(),
            failure.getErrorCode(),
            failure)
        : failure;
  }
}
