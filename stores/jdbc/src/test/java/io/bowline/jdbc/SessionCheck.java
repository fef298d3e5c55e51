// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.sql.BorrowedConnection;
import io.bowline.testkit.engine.broker.Interceptor;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Fails a call of a store that returns a connection in another state than it was lent in. It looks
 * before the pool can reset anything. All sessions of the data source must start alike.
 */
final class SessionCheck {
  private static final Set<String> BORROWERS =
      Set.of(BorrowedConnection.class.getName(), JdbcSchema.class.getName());

  private SessionCheck() {}

  static DataSource around(DataSource database) {
    AtomicReference<List<String>> usual = new AtomicReference<>();
    return new DelegatingDataSource(database) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = database.getConnection();
        if (usual.get() == null) {
          usual.set(state(connection));
        }
        Interceptor check =
            (method, call) -> {
              if (method.equals("close") && isCalledByStore()) {
                try (connection) {
                  assertState(Objects.requireNonNull(usual.get()), connection);
                }
              }
              return call.proceed();
            };
        return check.around(Connection.class, connection);
      }
    };
  }

  private static boolean isCalledByStore() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> BORROWERS.contains(frame.getClassName())));
  }

  /** Throws an SQLException if the connection is broken, which stores expect of {@code close}. */
  private static void assertState(List<String> usual, Connection connection) throws SQLException {
    assertEquals(usual, state(connection), "the state of a returned connection");
  }

  private static List<String> state(Connection connection) throws SQLException {
    List<String> state = new ArrayList<>();
    state.add("auto-commit " + connection.getAutoCommit());
    state.add("network timeout " + connection.getNetworkTimeout());
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(question(connection))) {
      assertTrue(row.next());
      for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
        state.add(row.getString(column));
      }
      state.add("query timeout " + statement.getQueryTimeout());
    }
    if (!connection.getAutoCommit()) {
      connection.commit();
    }
    return state;
  }

  private static String question(Connection connection) throws SQLException {
    String mysql =
        "select @@wait_timeout, @@net_write_timeout, @@innodb_lock_wait_timeout, @@time_zone,"
            + " @@sql_mode, database(), @bowline_wait, ";
    return switch (connection.getMetaData().getDatabaseProductName()) {
      case "PostgreSQL" ->
          Stream.of(
                  "transaction_isolation",
                  "transaction_read_only",
                  "idle_in_transaction_session_timeout",
                  "lock_timeout",
                  "statement_timeout",
                  "synchronous_commit",
                  "enable_seqscan",
                  "enable_bitmapscan",
                  "search_path",
                  "timezone")
              .map("current_setting('%s')"::formatted)
              .collect(Collectors.joining(", ", "select ", ""));
      case "MariaDB" -> mysql + "@@tx_isolation, @@in_transaction, @@max_statement_time";
      case "MySQL" -> mysql + "@@transaction_isolation";
      default -> "select lock_timeout(), current_schema, " + connection.getTransactionIsolation();
    };
  }
}
