// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;

/** The handler of a proxy through which Bowline observes how user code uses a JDBC object. */
public interface JdbcGuard extends InvocationHandler {
  /** The object behind the proxy. */
  Object target();

  /**
   * Returns the target of a guarded connection, and any other connection unchanged. The guard does
   * not see calls on the result, so it is only for calls that run no statement.
   */
  static Connection withoutGuard(Connection possiblyGuarded) {
    return Proxy.isProxyClass(possiblyGuarded.getClass())
            && Proxy.getInvocationHandler(possiblyGuarded) instanceof JdbcGuard guard
        ? (Connection) guard.target()
        : possiblyGuarded;
  }
}
