// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.CallInterceptor;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/**
 * Supports tests in which a service stops responding inside a database transaction, while its
 * socket stays open.
 */
public final class IdleTransactionProbe {
  /**
   * The longest acceptable timeout for an idle transaction, which equals the default timeout of a
   * handler.
   */
  private static final long MAX_IDLE_TRANSACTION_SECONDS = 30;

  private IdleTransactionProbe() {}

  /** An action that a test runs on a connection between two statements of a transaction. */
  public interface ConnectionAction {
    void runOn(Connection connection) throws Exception;
  }

  /**
   * Wraps a data source so that the step runs after each prepared statement that this thread
   * executes in a transaction.
   */
  public static DataSource afterEachStatement(DataSource database, ConnectionAction step) {
    Thread caller = Thread.currentThread();
    CallInterceptor statements =
        (method, call) -> {
          Object result = call.proceed();
          return method.equals("prepareStatement") && Thread.currentThread().equals(caller)
              ? withActionAfterExecute(step, (PreparedStatement) result)
              : result;
        };
    return statements.wrap(DataSource.class, database);
  }

  private static PreparedStatement withActionAfterExecute(
      ConnectionAction step, PreparedStatement statement) throws SQLException {
    Connection connection = statement.getConnection();
    CallInterceptor executing =
        (method, call) -> {
          Object result = call.proceed();
          if (method.startsWith("execute") && !connection.getAutoCommit()) {
            step.runOn(connection);
          }
          return result;
        };
    return executing.wrap(PreparedStatement.class, statement);
  }

  /**
   * Whether the database would end this session within 30 s if its client stopped responding inside
   * the transaction.
   */
  public static boolean hasIdleTransactionTimeout(Connection connection) throws SQLException {
    long seconds =
        queryLong(
            connection,
            isPostgres(connection)
                ? "select ceil(extract(epoch from"
                    + " cast(current_setting('idle_in_transaction_session_timeout') as"
                    + " interval)))"
                : "select @@wait_timeout");
    return seconds > 0 && seconds <= MAX_IDLE_TRANSACTION_SECONDS;
  }

  private static boolean isPostgres(Connection connection) throws SQLException {
    return connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
  }

  private static long queryLong(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      assertTrue(row.next());
      return row.getLong(1);
    }
  }
}
