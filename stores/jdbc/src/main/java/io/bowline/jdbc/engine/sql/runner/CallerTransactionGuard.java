// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Keeps the stores out of the transactions of their callers. Some data sources return the
 * connection on which the calling thread has an open transaction: committing it would commit the
 * caller's changes too.
 */
public final class CallerTransactionGuard {
  /**
   * Spring's data source that joins the caller's transaction; its target returns separate
   * connections.
   */
  private static final String SPRING_PROXY_CLASS =
      "org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy";

  private CallerTransactionGuard() {}

  /**
   * Returns the target of Spring's transaction-aware proxy, and any other data source unchanged.
   */
  public static DataSource unwrapSpringProxy(DataSource source) {
    DataSource found = source;
    while (isSpringProxy(found.getClass())) {
      try {
        Object target = found.getClass().getMethod("getTargetDataSource").invoke(found);
        if (!(target instanceof DataSource behind)) {
          return found;
        }
        found = behind;
      } catch (ReflectiveOperationException _) {
        return found; // an open transaction is still refused
      }
    }
    return found;
  }

  private static boolean isSpringProxy(Class<?> type) {
    for (Class<?> above = type; above != null; above = above.getSuperclass()) {
      if (above.getName().equals(SPRING_PROXY_CLASS)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Checks a connection without auto-commit, and changes nothing on it.
   *
   * @throws IllegalStateException if a transaction is open on it, or it is part of a Jakarta
   *     transaction
   */
  public static void requireNoOpenTransaction(Connection connection, Dialect dialect)
      throws SQLException {
    if (isInTransaction(connection, dialect)) {
      throw new IllegalStateException(
          "The data source returned a connection to "
              + JdbcUrlRedactor.of(connection)
              + " on which a transaction is open already, and Bowline would have committed or"
              + " rolled back that too. Nothing was changed. Give Bowline the connection pool"
              + " itself, not a data source that joins the caller's transaction; in a Jakarta"
              + " transaction, use JakartaTransactions. If the pool's own"
              + " initial statement or test query has opened it, have the pool commit those:"
              + " isolateInternalQueries=true in HikariCP");
    }
  }

  /**
   * Whether the connection has an open transaction. If the connection refuses the check, the error
   * is unchecked, since Jakarta would commit the caller's changes after a checked one.
   */
  private static boolean isInTransaction(Connection connection, Dialect dialect)
      throws SQLException {
    try {
      if (dialect.transactionControl().isInTransaction(connection)) {
        return true;
      }
      // This detects a Jakarta transaction, in which commit() throws. Otherwise there is
      // nothing to commit.
      connection.commit();
      return false;
    } catch (SQLException refused) {
      if (dialect.errors().classify(refused) != DatabaseFailureKind.OTHER) {
        throw refused;
      }
      throw new IllegalStateException(
          "Bowline cannot begin a transaction of its own on a connection to "
              + JdbcUrlRedactor.of(connection)
              + ", and nothing was changed. If the caller is in a Jakarta transaction, pass"
              + " JakartaTransactions to transactions(…) of the inbox or outbox, and its outside()"
              + " to other stores. The connection says: "
              + refused.getMessage(),
          refused);
    }
  }
}
