// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Checks that the connections of one data source take part in Jakarta transactions. It needs no
 * class of Jakarta. Thread-safe.
 */
public final class JtaEnlistmentCheck {
  private volatile boolean poolIsKnownToEnlist;

  /**
   * Whether this connection is part of the thread's Jakarta transaction. JDBC has no method that
   * reports this, but it forbids such a connection to roll back. A pool may replace a connection
   * that has tried, so that is done only until it has been refused once. From then on, the caller
   * must know that the thread has a Jakarta transaction.
   */
  public boolean isEnlisted(Connection connection) throws SQLException {
    if (poolIsKnownToEnlist && !connection.getAutoCommit()) {
      return true;
    }
    connection.createStatement().close(); // some pools enlist a connection at its first statement
    if (connection.getAutoCommit()) {
      return false;
    }
    try {
      connection.rollback();
      return false;
    } catch (SQLException refused) {
      if (SqlFailureClassifier.isConnectionBroken(refused)) {
        throw refused;
      }
      poolIsKnownToEnlist = true;
      return true;
    }
  }
}
