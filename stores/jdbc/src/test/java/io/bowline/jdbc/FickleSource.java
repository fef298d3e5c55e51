// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.testkit.engine.store.JdbcFaultInjector;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;

/** A real database whose connections fail in the ways that are set. Thread-safe. */
public final class FickleSource {
  private final DataSource database;
  public volatile boolean away;
  public volatile boolean readOnly;

  /** The next commit is done, and then its connection is lost. */
  public volatile boolean losesAnswer;

  /** A rollback fails, and the connection stays as it is. */
  public volatile boolean cannotRollBack;

  /** Runs once, before the next commit. */
  public final AtomicReference<Step> beforeCommit = new AtomicReference<>();

  /** Something that happens while a transaction is open on this connection. */
  public interface Step {
    void in(Connection connection) throws Exception;
  }

  public FickleSource(DataSource database) {
    this.database = database;
  }

  public DataSource source() {
    return (DataSource)
        Proxy.newProxyInstance(
            FickleSource.class.getClassLoader(),
            new Class<?>[] {DataSource.class},
            (_, method, arguments) ->
                method.getName().equals("getConnection")
                    ? connection()
                    : invoked(database, method, arguments));
  }

  private static Object invoked(Object on, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(on, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  /** In a way that no pool sets back. */
  private static void readOnly(Connection connection) throws SQLException {
    boolean postgresql = connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          postgresql
              ? "set session characteristics as transaction read only"
              : "set session transaction read only");
    }
  }

  private Connection connection() throws SQLException {
    if (away) {
      throw new SQLException("the database is away", "08001");
    }
    Connection real = database.getConnection();
    boolean staysReadOnly = readOnly;
    if (staysReadOnly) {
      readOnly(real);
    }
    return (Connection)
        Proxy.newProxyInstance(
            FickleSource.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (_, method, arguments) -> {
              if (method.getName().equals("setReadOnly") && staysReadOnly) {
                return null; // MySQL's driver would set it on the server
              }
              if (method.getName().equals("rollback") && cannotRollBack) {
                throw new SQLException("it is not rolled back");
              }
              Step step = method.getName().equals("commit") ? beforeCommit.getAndSet(null) : null;
              if (step != null) {
                step.in(real);
              }
              Object answer = invoked(real, method, arguments);
              if (method.getName().equals("commit") && losesAnswer) {
                losesAnswer = false;
                JdbcFaultInjector.breakConnection(real);
                throw new SQLException("the connection was lost", "08006");
              }
              return answer;
            });
  }
}
