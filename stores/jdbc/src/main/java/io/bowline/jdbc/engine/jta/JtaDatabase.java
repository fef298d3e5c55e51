// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import jakarta.transaction.Status;
import jakarta.transaction.SystemException;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;

/** A connection pool with the manager of its Jakarta transactions. Thread-safe. */
public final class JtaDatabase {
  final TransactionManager manager;
  private final DataSource pool;
  private final JtaEnlistmentCheck enlistment = new JtaEnlistmentCheck();

  public JtaDatabase(TransactionManager manager, DataSource pool) {
    this.manager = manager;
    this.pool = pool;
  }

  /** The pool, for work that must not join the thread's transaction. */
  public DataSource suspendingDataSource() {
    return new JtaSuspendingDataSource(manager, pool);
  }

  /**
   * A connection of the thread's transaction; the caller closes it.
   *
   * @throws UnsafeDatabase if the pool does not take part in it
   */
  Connection openEnlistedConnection() throws SQLException {
    Connection connection = pool.getConnection();
    try {
      if (!enlistment.isEnlisted(connection)) {
        throw UnsafeDatabase.refusalError(
            connection,
            List.of(
                "its connection pool does not take part in Jakarta transactions, so nothing would"
                    + " be committed or rolled back together. Use the container's data source, and"
                    + " leave its transaction integration on"));
      }
      return connection;
    } catch (Throwable failure) {
      JdbcCalls.closeAfterFailure(connection, failure);
      throw failure;
    }
  }

  /** Marks the thread's transaction for rollback, if it has one. */
  public void markRollbackOnly(Throwable reason) {
    try {
      if (manager.getStatus() == Status.STATUS_ACTIVE) {
        manager.setRollbackOnly();
      }
    } catch (SystemException | RuntimeException alsoFailed) {
      reason.addSuppressed(alsoFailed);
    }
  }
}
