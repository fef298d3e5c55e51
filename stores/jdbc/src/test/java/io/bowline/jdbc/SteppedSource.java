// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A real database with a fault at one step: before a prepared statement or a commit, or after a
 * commit. For one thread.
 */
public final class SteppedSource {
  private final DataSource database;
  private final Fault fault;
  private int stepsLeft;

  /** What happens at the step, on the thread that uses the connection. */
  public interface Fault {
    void at(Connection connection) throws Exception;
  }

  /**
   * @param step the first is 0
   */
  public SteppedSource(DataSource database, int step, Fault fault) {
    this.database = database;
    this.stepsLeft = step;
    this.fault = fault;
  }

  public boolean wasReached() {
    return stepsLeft < 0;
  }

  public DataSource source() {
    return stepped(DataSource.class, database, null);
  }

  private <T> T stepped(Class<T> type, T real, @Nullable Connection connection) {
    return type.cast(
        Proxy.newProxyInstance(
            SteppedSource.class.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> call(real, method, arguments, connection)));
  }

  private @Nullable Object call(
      Object real, Method method, Object[] arguments, @Nullable Connection connection)
      throws Throwable {
    boolean commit = method.getName().equals("commit");
    if (commit || method.getName().startsWith("execute")) {
      step(connection);
    }
    Object answer;
    try {
      answer = method.invoke(real, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
    if (commit) {
      step(connection);
    }
    if (connection == null && answer instanceof Connection opened) {
      return stepped(Connection.class, opened, opened);
    }
    return method.getName().equals("prepareStatement")
        ? stepped(PreparedStatement.class, (PreparedStatement) answer, connection)
        : answer;
  }

  private void step(@Nullable Connection connection) throws Exception {
    if (connection != null && stepsLeft-- == 0) {
      fault.at(connection);
    }
  }
}
