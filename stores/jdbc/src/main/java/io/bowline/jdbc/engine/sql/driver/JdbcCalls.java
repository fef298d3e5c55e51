// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls of JDBC that are the same for every driver. */
public final class JdbcCalls {
  private static final Logger log = LoggerFactory.getLogger(JdbcCalls.class);

  private JdbcCalls() {}

  /** The version as one number: 1006 for 10.6. */
  public static int versionNumber(DatabaseMetaData server) throws SQLException {
    return 100 * server.getDatabaseMajorVersion() + server.getDatabaseMinorVersion();
  }

  public static String sqlStateOf(SQLException failure) {
    return String.valueOf(failure.getSQLState());
  }

  /** A class of a driver; empty if that driver is not on the class path. */
  public static Optional<Class<?>> findDriverClass(String name) {
    try {
      return Optional.of(Class.forName(name));
    } catch (ClassNotFoundException _) {
      return Optional.empty();
    }
  }

  /** Runs a query for one value, and returns it as text; empty for SQL's null. */
  public static Optional<String> queryText(Connection connection, String query)
      throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return Optional.ofNullable(row.next() ? row.getString(1) : null);
    }
  }

  public static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Aborts a connection, so that its pool does not hand it out again. */
  public static void abort(Connection connection) {
    try {
      // Agroal 3.2 would take a closed one back again, although another thread may have it by now.
      if (!connection.isClosed()) {
        connection.abort(Runnable::run);
      }
      // The failure of a statement makes a pool discard the connection.
      try (Statement statement = connection.createStatement()) {
        statement.execute("select 1");
      }
    } catch (SQLException | RuntimeException gone) {
      log.debug("A connection was discarded", gone);
    }
  }

  /** Closes a connection, and adds a failure of that to the earlier one. */
  public static void closeAfterFailure(Connection connection, Throwable failure) {
    try {
      connection.close();
    } catch (SQLException | RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }
}
