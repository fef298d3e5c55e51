// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.CallInterceptor;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Fails a call of a store that returns a connection in another state than it was lent in. It looks
 * before the pool can reset anything. All sessions of the data source must start alike.
 */
public final class SqlSessionStateCheck {
  private final BooleanSupplier shouldCheckOnClose;
  private final AtomicInteger openConnections = new AtomicInteger();
  private volatile @Nullable List<String> initialSessionSettings;
  private volatile @Nullable List<String> changedSessionSettings;

  /** Creates a check of the connections that are closed while the given condition is true. */
  public SqlSessionStateCheck(BooleanSupplier shouldCheckOnClose) {
    this.shouldCheckOnClose = shouldCheckOnClose;
  }

  public DataSource wrap(DataSource database) {
    CallInterceptor lending =
        (method, call) ->
            method.equals("getConnection")
                ? trackConnection((Connection) call.proceed())
                : call.proceed();
    return lending.wrap(DataSource.class, database);
  }

  private Connection trackConnection(Connection connection) throws SQLException {
    if (initialSessionSettings == null) {
      initialSessionSettings = readSessionState(connection);
    }
    openConnections.incrementAndGet();
    AtomicBoolean open = new AtomicBoolean(true);
    CallInterceptor check =
        (method, call) -> {
          if ((method.equals("close") || method.equals("abort")) && open.getAndSet(false)) {
            openConnections.decrementAndGet();
            if (method.equals("close") && shouldCheckOnClose.getAsBoolean()) {
              try (connection) {
                assertSessionUnchanged(connection);
              }
            }
          }
          return call.proceed();
        };
    return check.wrap(Connection.class, connection);
  }

  /**
   * Checks that a connection still has its initial session settings. Throws an SQLException if the
   * connection is broken, which stores expect of {@code close}.
   */
  private void assertSessionUnchanged(Connection connection) throws SQLException {
    List<String> returned = readSessionState(connection);
    if (!returned.equals(initialSessionSettings)) {
      changedSessionSettings = returned;
    }
    assertEquals(initialSessionSettings, returned, "the state of a returned connection");
  }

  /**
   * Checks that every connection was closed in its initial state. This also fails if the failure of
   * a {@code close} was suppressed.
   */
  public void assertAllReturnedUnchanged() {
    assertTrue(
        initialSessionSettings != null, "The store did not use the data source that it was given");
    assertEquals(
        initialSessionSettings,
        changedSessionSettings == null ? initialSessionSettings : changedSessionSettings,
        "the state of a returned connection");
    assertEquals(0, openConnections.get(), "connections that were not closed");
  }

  private static List<String> readSessionState(Connection connection) throws SQLException {
    List<String> state = new ArrayList<>();
    state.add("auto-commit " + connection.getAutoCommit());
    state.add("network timeout " + connection.getNetworkTimeout());
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sessionStateQuery(connection))) {
      assertTrue(row.next());
      for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
        state.add(row.getMetaData().getColumnLabel(column) + " " + row.getString(column));
      }
      state.add("query timeout " + statement.getQueryTimeout());
    }
    if (!connection.getAutoCommit()) {
      connection.commit();
    }
    return state;
  }

  private static String sessionStateQuery(Connection connection) throws SQLException {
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
              .map("current_setting('%1$s') as %1$s"::formatted)
              .collect(Collectors.joining(", ", "select ", ""));
      case "MariaDB" -> mysql + "@@tx_isolation, @@in_transaction, @@max_statement_time";
      case "MySQL" -> mysql + "@@transaction_isolation";
      default -> "select lock_timeout(), current_schema, " + connection.getTransactionIsolation();
    };
  }
}
