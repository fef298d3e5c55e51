// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Keeps the stores out of the transactions of their callers. Some data sources return the
 * connection on which the calling thread has an open transaction: committing it would commit the
 * caller's changes too.
 */
public final class CallersTransaction {
  /** Spring's data source that does so; the one behind it returns separate connections. */
  private static final String SPRINGS =
      "org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy";

  private CallersTransaction() {}

  /** The data source itself, or the one behind Spring's. */
  public static DataSource bypassed(DataSource source) {
    DataSource found = source;
    while (isSprings(found.getClass())) {
      try {
        Object target = found.getClass().getMethod("getTargetDataSource").invoke(found);
        if (!(target instanceof DataSource behind)) {
          return found;
        }
        found = behind;
      } catch (ReflectiveOperationException changed) {
        return found; // an open transaction is still refused
      }
    }
    return found;
  }

  private static boolean isSprings(Class<?> type) {
    for (Class<?> above = type; above != null; above = above.getSuperclass()) {
      if (above.getName().equals(SPRINGS)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Checks a connection without auto-commit, and changes nothing on it.
   *
   * @throws IllegalStateException if a transaction is open on it
   */
  public static void refuse(Connection connection, Dialect dialect) throws SQLException {
    if (dialect.isInTransaction(connection)) {
      throw new IllegalStateException(
          "The data source returned a connection to "
              + RedactedAddress.of(connection)
              + " on which a transaction is open already, and Bowline would have committed or"
              + " rolled back that too. Nothing was changed. Give Bowline the connection pool"
              + " itself, not a data source that joins the caller's transaction. If the pool's own"
              + " initial statement or test query has opened it, have the pool commit those:"
              + " isolateInternalQueries=true in HikariCP");
    }
  }
}
