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
 * A connection for code that has joined the transaction of another manager, which alone commits and
 * closes it. The proxy equals its target, so that Spring recognizes it.
 */
final class ConnectionWithoutCommit implements InvocationHandler {
  private final Connection target;
  private final Runnable onCommit;

  private ConnectionWithoutCommit(Connection target, Runnable onCommit) {
    this.onCommit = onCommit;
    this.target = target;
  }

  static Connection wrap(Connection target, Runnable onCommit) {
    return (Connection)
        Proxy.newProxyInstance(
            ConnectionProxy.class.getClassLoader(),
            new Class<?>[] {ConnectionProxy.class},
            new ConnectionWithoutCommit(target, onCommit));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    try {
      return switch (method.getName()) {
        case "commit" -> {
          onCommit.run();
          yield null;
        }
        // A change of the level would fail on PostgreSQL, and commit on H2.
        case "close", "setTransactionIsolation" -> null;
        case "equals" -> proxy == arguments[0] || target.equals(arguments[0]);
        case "getTargetConnection" -> target;
        default -> method.invoke(target, arguments);
      };
    } catch (InvocationTargetException failure) {
      throw failure.getTargetException();
    }
  }
}
