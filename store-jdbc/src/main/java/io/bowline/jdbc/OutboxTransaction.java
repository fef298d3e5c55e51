// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Transactions that change business data and append messages about it. */
final class OutboxTransaction {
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
      try {
        T result = work.in(borrowed.connection());
        borrowed.connection().commit();
        return result;
      } catch (Throwable failure) {
        Transactions.rollBack(borrowed.connection(), failure);
        boolean lost = SqlFailure.in(failure).filter(borrowed.dialect()::lost).isPresent();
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
        connection -> result.add(work.in(connection)));
    return result.get(0);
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
