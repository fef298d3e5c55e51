// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * The connection of a JPA transaction as a JDBC manager gets it, which may not end that transaction
 * at will. The proxy equals its target, so that Spring recognizes it.
 */
final class BorrowedJpaConnection implements InvocationHandler {
  private final Connection target;
  private final Lender lender;

  /** Decides what the JDBC manager's calls do. */
  interface Lender {
    /** Whether JPA alone may commit. */
    boolean isJoined();

    void onJoinedCommit();

    /** Undoes only the statements of the JDBC transaction; false if that is not possible. */
    boolean tryRollbackToBegin();
  }

  private BorrowedJpaConnection(Connection target, Lender lender) {
    this.target = target;
    this.lender = lender;
  }

  static Connection wrap(Connection target, Lender lender) {
    return (Connection)
        Proxy.newProxyInstance(
            ConnectionProxy.class.getClassLoader(),
            new Class<?>[] {ConnectionProxy.class},
            new BorrowedJpaConnection(target, lender));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    try {
      return switch (method.getName()) {
        case "commit" -> {
          if (lender.isJoined()) {
            lender.onJoinedCommit();
            yield null;
          }
          yield method.invoke(target);
        }
        case "rollback" ->
            method.getParameterCount() == 0 && lender.tryRollbackToBegin()
                ? null
                : method.invoke(target, arguments);
        case "close" -> null;
        // A change of the level would fail on PostgreSQL, and commit on H2.
        case "setTransactionIsolation" ->
            lender.isJoined() ? null : method.invoke(target, arguments);
        case "equals" -> proxy == arguments[0] || target.equals(arguments[0]);
        case "getTargetConnection" -> target;
        default -> method.invoke(target, arguments);
      };
    } catch (InvocationTargetException failure) {
      throw failure.getTargetException();
    }
  }
}
