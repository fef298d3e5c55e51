// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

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
  private final boolean autoCommit;
  private int isolation = NOT_SET;
  private int timeout = NOT_SET;

  private BorrowedConnection(Connection connection, Dialect dialect) throws SQLException {
    this.connection = connection;
    this.dialect = dialect;
    this.autoCommit = connection.getAutoCommit();
  }

  /** Reads what is needed to begin a transaction. */
  interface Preparation {
    /** The default isolation level of connections; asking each one would cost a round trip. */
    int isolation() throws SQLException;
  }

  /**
   * Prepares a connection for a transaction at READ COMMITTED.
   *
   * @param networkMillis how long the network may be silent, from the first statement on
   * @param preparation runs outside a transaction of the caller, and leaves none open
   * @throws IllegalStateException if a transaction of the caller is open on it
   */
  static BorrowedConnection of(
      Connection connection, Dialect dialect, int networkMillis, Preparation preparation)
      throws SQLException {
    BorrowedConnection borrowed = new BorrowedConnection(connection, dialect);
    try {
      borrowed.limit(networkMillis);
      borrowed.refuseCallersTransaction();
      borrowed.begin(preparation.isolation());
      return borrowed;
    } catch (Throwable failure) {
      borrowed.restore();
      throw failure;
    }
  }

  /** Prepares a connection for a transaction at its present isolation level. */
  public static BorrowedConnection asItIs(Connection connection, Dialect dialect)
      throws SQLException {
    BorrowedConnection borrowed = new BorrowedConnection(connection, dialect);
    borrowed.refuseCallersTransaction();
    if (borrowed.autoCommit) {
      connection.setAutoCommit(false);
    }
    return borrowed;
  }

  private void refuseCallersTransaction() throws SQLException {
    if (!autoCommit) {
      CallersTransaction.refuse(connection, dialect);
    }
  }

  private void begin(int usual) throws SQLException {
    boolean committed = usual == Connection.TRANSACTION_READ_COMMITTED;
    Optional<String> next = dialect.readCommittedNext();
    if (!committed && next.isEmpty()) {
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      isolation = usual;
    }
    if (autoCommit) {
      connection.setAutoCommit(false);
    }
    if (!committed && next.isPresent()) {
      Dialect.execute(connection, next.get());
    }
  }

  private void limit(int millis) throws SQLException {
    try {
      int before = connection.getNetworkTimeout();
      connection.setNetworkTimeout(Runnable::run, millis);
      timeout = before;
    } catch (SQLFeatureNotSupportedException | AbstractMethodError notThere) {
      log.trace("The driver has no network timeout", notThere);
    }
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
  public void giveBack() {
    restore();
    try {
      connection.close();
    } catch (SQLException | RuntimeException failure) {
      log.debug("A connection could not be closed", failure);
    }
  }

  /** Drivers may throw any exception after their connection broke. */
  void restore() {
    try {
      if (autoCommit && !connection.isClosed()) {
        connection.setAutoCommit(true);
      }
      if (isolation != NOT_SET && !connection.isClosed()) {
        connection.setTransactionIsolation(isolation);
      }
      if (timeout != NOT_SET && !connection.isClosed()) {
        connection.setNetworkTimeout(Runnable::run, timeout);
      }
    } catch (SQLException | RuntimeException failure) {
      log.debug("The settings of a connection could not be restored", failure);
    }
  }
}
