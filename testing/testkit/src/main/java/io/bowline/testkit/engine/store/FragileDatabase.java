// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A data source that fails once, at one step: taking a connection, executing a statement or
 * committing. For one thread at a time.
 */
public final class FragileDatabase {
  private static final int NEVER = Integer.MAX_VALUE;

  private final DataSource healthy;
  private final AtomicInteger steps = new AtomicInteger();
  private volatile int breaksAt = NEVER;
  private volatile Fault fault = Fault.REFUSES;

  /** The kind of failure. */
  public enum Fault {
    /** The step fails with an unspecific error; the connection stays open. */
    REFUSES,
    /** The step is not executed: the transaction lost against another one, and is rolled back. */
    LOSES,
    /** The step is not executed, and the connection breaks. */
    CUTS_BEFORE,
    /** The step is executed, and the connection breaks before the answer. */
    CUTS_AFTER
  }

  public FragileDatabase(DataSource healthy) {
    this.healthy = healthy;
  }

  /** From now on the step with this number, from 1, fails once. */
  public void breakAt(int step, Fault how) {
    steps.set(0);
    fault = how;
    breaksAt = step;
  }

  /** Ends the failure; returns whether it occurred. */
  public boolean repair() {
    boolean broke = steps.get() >= breaksAt;
    breaksAt = NEVER;
    return broke;
  }

  /** Returns the data source whose connections fail at the chosen step. */
  public DataSource source() {
    return proxy(
        DataSource.class,
        healthy,
        (method, call) ->
            method.getName().equals("getConnection")
                ? lent((Connection) step(null, call))
                : call.now());
  }

  private Connection lent(Connection raw) {
    return proxy(
        Connection.class,
        raw,
        (method, call) -> {
          Object result = method.getName().equals("commit") ? step(raw, call) : call.now();
          if (result instanceof PreparedStatement statement) {
            return proxy(PreparedStatement.class, statement, steps(raw));
          }
          return result instanceof Statement statement
              ? proxy(Statement.class, statement, steps(raw))
              : result;
        });
  }

  private Way steps(Connection raw) {
    return (method, call) -> method.getName().startsWith("execute") ? step(raw, call) : call.now();
  }

  /** Performs one step on this connection, or without one if it is about to be opened. */
  private Object step(@Nullable Connection raw, Call call) throws Throwable {
    if (steps.incrementAndGet() != breaksAt) {
      return call.now();
    }
    if (fault == Fault.CUTS_AFTER && raw != null) {
      call.now();
    }
    if (fault == Fault.REFUSES) {
      throw new SQLException("A test lets this step fail", "HY000");
    }
    if (raw != null) {
      raw.rollback();
    }
    if (fault == Fault.LOSES && raw != null) {
      throw new SQLException("A test lets this transaction lose", "40001");
    }
    if (raw != null) {
      cut(raw);
    }
    throw new SQLTransientConnectionException("A test cuts this connection", "08006");
  }

  /**
   * Breaks a connection. Closing alone would return the living session to its pool, in the middle
   * of its use.
   */
  public static void cut(Connection raw) {
    try (raw;
        Statement statement = raw.createStatement()) {
      raw.abort(Runnable::run);
      statement.execute("select 1");
    } catch (SQLException expected) {
      // This failure makes a pool discard the connection.
    }
  }

  private interface Call {
    Object now() throws Throwable;
  }

  private interface Way {
    Object go(Method method, Call call) throws Throwable;
  }

  private static <T> T proxy(Class<T> type, Object target, Way way) {
    InvocationHandler handler =
        (proxy, method, args) -> way.go(method, () -> called(target, method, args));
    ClassLoader loader = FragileDatabase.class.getClassLoader();
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
  }

  @SuppressWarnings("NullAway") // the null of a method that returns nothing passes through
  private static Object called(Object target, Method method, @Nullable Object @Nullable [] args)
      throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException failure) {
      throw failure.getCause() == null ? failure : failure.getCause();
    }
  }
}
