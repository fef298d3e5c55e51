// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionControl;
import io.bowline.jdbc.engine.sql.dialect.TransactionSettings;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.DatabaseInfo;
import io.bowline.jdbc.engine.sql.transaction.ScriptedSession;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection that is borrowed for one transaction, and returned with its former settings. */
public final class BorrowedConnection {
  private static final Logger log = LoggerFactory.getLogger(BorrowedConnection.class);

  /** No value: the driver does not support the setting, or it was not changed. */
  private static final int NOT_SET = -1;

  private final Connection connection;
  private final Dialect dialect;
  private final boolean originalAutoCommit;
  private Transaction transaction;
  private int originalNetworkTimeoutMillis = NOT_SET;

  private BorrowedConnection(Connection connection, Dialect dialect) throws SQLException {
    this.connection = connection;
    this.dialect = dialect;
    this.originalAutoCommit = connection.getAutoCommit();
    this.transaction = new Transaction(connection, dialect);
  }

  /** Provides the default isolation level; asking each connection would cost a round trip. */
  interface DatabaseInfoReader {
    DatabaseInfo read() throws SQLException;
  }

  /**
   * Prepares a connection for a transaction at READ COMMITTED. One that runs statements of the
   * application keeps a stricter level on which those may rely.
   *
   * @param possiblyWatched the connection as the application gets it
   * @param databaseInfo runs outside a transaction of the caller, and leaves none open
   * @throws IllegalStateException if a transaction of the caller is open on it
   */
  static BorrowedConnection begin(
      Connection connection,
      Connection possiblyWatched,
      Dialect dialect,
      TransactionTimeouts limits,
      DatabaseInfoReader databaseInfo)
      throws SQLException {
    BorrowedConnection borrowed = new BorrowedConnection(connection, dialect);
    try {
      borrowed.setNetworkTimeout(Math.toIntExact(limits.networkTimeout().toMillis()));
      borrowed.requireNoOpenTransaction();
      borrowed.beginTransaction(possiblyWatched, databaseInfo.read(), limits);
      return borrowed;
    } catch (Throwable failure) {
      borrowed.restoreSettings();
      throw failure;
    }
  }

  /** Prepares a connection for a transaction at its present isolation level. */
  public static BorrowedConnection beginAtCurrentIsolation(Connection connection, Dialect dialect)
      throws SQLException {
    BorrowedConnection borrowed = new BorrowedConnection(connection, dialect);
    borrowed.requireNoOpenTransaction();
    if (borrowed.originalAutoCommit) {
      connection.setAutoCommit(false);
    }
    return borrowed;
  }

  /** Prepares a connection for statements that commit themselves. */
  static BorrowedConnection prepareForStatements(
      boolean usesAutoCommit, Connection connection, Dialect dialect, TransactionTimeouts limits)
      throws SQLException {
    BorrowedConnection borrowed = new BorrowedConnection(connection, dialect);
    try {
      borrowed.setNetworkTimeout(Math.toIntExact(limits.networkTimeout().toMillis()));
      borrowed.requireNoOpenTransaction();
      if (borrowed.originalAutoCommit && !usesAutoCommit) {
        connection.setAutoCommit(false);
      }
      return borrowed;
    } catch (Throwable failure) {
      borrowed.restoreSettings();
      throw failure;
    }
  }

  private void requireNoOpenTransaction() throws SQLException {
    if (!originalAutoCommit) {
      CallerTransactionGuard.requireNoOpenTransaction(connection, dialect);
    }
  }

  private void beginTransaction(
      Connection possiblyWatched, DatabaseInfo database, TransactionTimeouts limits)
      throws SQLException {
    if (originalAutoCommit) {
      connection.setAutoCommit(false);
    }
    try {
      boolean keepsLevel =
          limits.includesApplicationStatements()
              && database
                  .dialect()
                  .transactionControl()
                  .preventsLostUpdates(database.defaultIsolation());
      Optional<ScriptedSession> session =
          ScriptedSession.find(possiblyWatched, dialect, limits, !keepsLevel, /* begins= */ true);
      if (session.isPresent()) {
        transaction =
            Transaction.withScriptedSession(session.get(), dialect, limits.statementSeconds());
      } else {
        TransactionControl control = dialect.transactionControl();
        TransactionSettings settings =
            keepsLevel
                ? control.setTimeouts(connection, limits)
                : control.beginReadCommitted(connection, database.defaultIsolation(), limits);
        transaction = new Transaction(connection, dialect, limits.statementSeconds(), settings);
      }
      transaction.recordIsolationLevel(
          keepsLevel ? database.defaultIsolation() : Connection.TRANSACTION_READ_COMMITTED);
    } catch (SQLException | RuntimeException failure) {
      JdbcCalls.abort(connection); // some of the settings may be in force
      throw failure;
    }
  }

  private void setNetworkTimeout(int millis) throws SQLException {
    try {
      int before = connection.getNetworkTimeout();
      connection.setNetworkTimeout(Runnable::run, millis);
      originalNetworkTimeoutMillis = before;
    } catch (SQLFeatureNotSupportedException | AbstractMethodError notThere) {
      log.trace("The driver has no network timeout", notThere);
    }
  }

  public Transaction transaction() {
    return transaction;
  }

  Connection connection() {
    return connection;
  }

  Dialect dialect() {
    return dialect;
  }

  /**
   * Restores the settings and closes the connection. Failures are only logged, since the
   * transaction has ended.
   */
  public void restoreAndClose() {
    restoreSettings();
    try {
      connection.close();
    } catch (SQLException | RuntimeException failure) {
      log.debug("A connection could not be closed", failure);
    }
  }

  /**
   * Restores the connection's settings, and only logs failures: drivers may throw any exception
   * after their connection broke.
   */
  void restoreSettings() {
    transaction.restoreSessionSettingsOrAbort();
    try {
      if (originalAutoCommit && !connection.isClosed()) {
        connection.setAutoCommit(true);
      }
      if (originalNetworkTimeoutMillis != NOT_SET && !connection.isClosed()) {
        connection.setNetworkTimeout(Runnable::run, originalNetworkTimeoutMillis);
      }
    } catch (SQLException | RuntimeException failure) {
      log.debug("The settings of a connection could not be restored", failure);
    }
  }
}
