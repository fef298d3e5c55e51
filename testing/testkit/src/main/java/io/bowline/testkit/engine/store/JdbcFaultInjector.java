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
 * Wraps a data source so that one chosen JDBC call fails: taking a connection, executing a
 * statement or committing. For one thread at a time.
 */
public final class JdbcFaultInjector {
  private static final int NO_FAILING_CALL = Integer.MAX_VALUE;

  private final DataSource delegate;
  private final AtomicInteger jdbcCallCount = new AtomicInteger();
  private volatile int failingCallNumber = NO_FAILING_CALL;
  private volatile JdbcFault fault = JdbcFault.REFUSES;

  /** The ways in which the chosen JDBC call can fail. */
  public enum JdbcFault {
    /** The JDBC call fails with an unspecific error; the connection stays open. */
    REFUSES,
    /**
     * The JDBC call is not executed, and the transaction is rolled back as after a deadlock with
     * another one.
     */
    LOSES,
    /** The JDBC call is not executed, and the connection breaks. */
    CUTS_BEFORE,
    /** The JDBC call is executed, and the connection breaks before the answer. */
    CUTS_AFTER
  }

  public JdbcFaultInjector(DataSource delegate) {
    this.delegate = delegate;
  }

  /**
   * Makes the JDBC call with this number fail once. Calls that take a connection, execute a
   * statement or commit are counted from now on, starting at 1.
   */
  public void failAtJdbcCall(int callNumber, JdbcFault faultKind) {
    jdbcCallCount.set(0);
    fault = faultKind;
    failingCallNumber = callNumber;
  }

  /** Cancels the planned fault, and returns whether it has occurred. */
  public boolean disarmAndCheckIfFired() {
    boolean broke = jdbcCallCount.get() >= failingCallNumber;
    failingCallNumber = NO_FAILING_CALL;
    return broke;
  }

  /** Returns the data source whose connections fail at the chosen JDBC call. */
  public DataSource dataSource() {
    return newProxy(
        DataSource.class,
        delegate,
        (method, call) ->
            method.getName().equals("getConnection")
                ? wrapConnection((Connection) proceedOrInjectFault(null, call))
                : call.proceed());
  }

  private Connection wrapConnection(Connection raw) {
    return newProxy(
        Connection.class,
        raw,
        (method, call) -> {
          Object result =
              method.getName().equals("commit") ? proceedOrInjectFault(raw, call) : call.proceed();
          if (result instanceof PreparedStatement statement) {
            return newProxy(PreparedStatement.class, statement, statementInterceptor(raw));
          }
          return result instanceof Statement statement
              ? newProxy(Statement.class, statement, statementInterceptor(raw))
              : result;
        });
  }

  private JdbcInterceptor statementInterceptor(Connection raw) {
    return (method, call) ->
        method.getName().startsWith("execute") ? proceedOrInjectFault(raw, call) : call.proceed();
  }

  /**
   * Makes a JDBC call, or injects the fault if this is the chosen call. The connection is null for
   * the call that opens it.
   */
  private Object proceedOrInjectFault(@Nullable Connection raw, JdbcInvocation call)
      throws Throwable {
    if (jdbcCallCount.incrementAndGet() != failingCallNumber) {
      return call.proceed();
    }
    if (fault == JdbcFault.CUTS_AFTER && raw != null) {
      call.proceed();
    }
    if (fault == JdbcFault.REFUSES) {
      throw new SQLException("A test lets this step fail", "HY000");
    }
    if (raw != null) {
      raw.rollback();
    }
    if (fault == JdbcFault.LOSES && raw != null) {
      throw new SQLException("A test lets this transaction lose", "40001");
    }
    if (raw != null) {
      breakConnection(raw);
    }
    throw new SQLTransientConnectionException("A test cuts this connection", "08006");
  }

  /**
   * Breaks a connection. Closing alone would return the living session to its pool, in the middle
   * of its use.
   */
  public static void breakConnection(Connection raw) {
    try (raw;
        Statement statement = raw.createStatement()) {
      raw.abort(Runnable::run);
      statement.execute("select 1");
    } catch (SQLException _) {
      // The statement on the aborted connection is meant to fail, since that makes a pool
      // discard the connection.
    }
  }

  private interface JdbcInvocation {
    Object proceed() throws Throwable;
  }

  private interface JdbcInterceptor {
    Object intercept(Method method, JdbcInvocation call) throws Throwable;
  }

  private static <T> T newProxy(Class<T> type, Object target, JdbcInterceptor interceptor) {
    InvocationHandler handler =
        (_, method, args) ->
            interceptor.intercept(method, () -> invokeUnwrapped(target, method, args));
    ClassLoader loader = JdbcFaultInjector.class.getClassLoader();
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
  }

  @SuppressWarnings("NullAway") // the null of a method that returns nothing passes through
  private static Object invokeUnwrapped(
      Object target, Method method, @Nullable Object @Nullable [] args) throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException failure) {
      throw failure.getCause() == null ? failure : failure.getCause();
    }
  }
}
