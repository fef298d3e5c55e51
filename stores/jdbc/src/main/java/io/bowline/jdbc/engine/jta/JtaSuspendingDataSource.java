// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.jta;

import jakarta.transaction.InvalidTransactionException;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import jakarta.transaction.TransactionManager;
import java.io.PrintWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Logger;
import javax.sql.DataSource;

/**
 * Suspends the Jakarta transaction of a thread while it has a connection, which the pool would
 * otherwise enlist. The same thread must close the connection. Thread-safe.
 */
public final class JtaSuspendingDataSource implements DataSource {
  private final TransactionManager manager;
  private final DataSource pool;

  public JtaSuspendingDataSource(TransactionManager manager, DataSource pool) {
    this.manager = manager;
    this.pool = pool;
  }

  private interface ConnectionOpener {
    Connection open() throws SQLException;
  }

  @Override
  public Connection getConnection() throws SQLException {
    return openOutsideTransaction(pool::getConnection);
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return openOutsideTransaction(() -> pool.getConnection(user, password));
  }

  private Connection openOutsideTransaction(ConnectionOpener opening) throws SQLException {
    Transaction suspended;
    try {
      suspended = manager.suspend();
    } catch (SystemException failure) {
      throw new SQLException("The caller's Jakarta transaction could not be suspended", failure);
    }
    if (suspended == null) {
      return opening.open();
    }
    try {
      return withResumeOnClose(opening.open(), suspended);
    } catch (Throwable failure) {
      resumeTransaction(suspended);
      throw failure;
    }
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private Connection withResumeOnClose(Connection connection, Transaction suspended) {
    AtomicBoolean closed = new AtomicBoolean();
    InvocationHandler calls =
        (proxy, method, args) -> {
          try {
            return method.getName().equals("equals")
                ? proxy == args[0]
                : method.invoke(connection, args);
          } catch (InvocationTargetException failure) {
            throw Objects.requireNonNullElse(failure.getCause(), failure);
          } finally {
            if (method.getName().equals("close") && !closed.getAndSet(true)) {
              resumeTransaction(suspended);
            }
          }
        };
    ClassLoader loader = JtaSuspendingDataSource.class.getClassLoader();
    return (Connection) Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class}, calls);
  }

  private void resumeTransaction(Transaction suspended) throws SQLException {
    try {
      manager.resume(suspended);
    } catch (SystemException | InvalidTransactionException failure) {
      throw new SQLException("The caller's Jakarta transaction could not be resumed", failure);
    }
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    return pool.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter writer) throws SQLException {
    pool.setLogWriter(writer);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return pool.getLoginTimeout();
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    pool.setLoginTimeout(seconds);
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    return pool.getParentLogger();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return type.isInstance(this) ? type.cast(this) : pool.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return type.isInstance(this) || pool.isWrapperFor(type);
  }
}
