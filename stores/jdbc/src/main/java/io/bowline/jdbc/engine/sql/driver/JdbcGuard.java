// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Optional;

/** The handler of a proxy through which Bowline observes how user code uses a JDBC object. */
public interface JdbcGuard extends InvocationHandler {
  /** The object behind the proxy. */
  Object target();

  /**
   * Returns the target of a guarded or watched connection, and any other connection unchanged.
   * Calls on the result are not seen, so it is only for those that run no statement.
   */
  static Connection withoutGuard(Connection possiblyGuarded) {
    return findWatch(possiblyGuarded)
        .map(ConnectionWatch::target)
        .orElseGet(() -> targetOf(possiblyGuarded));
  }

  /** The watch of a connection, also behind a guard. */
  static Optional<ConnectionWatch> findWatch(Connection possiblyGuarded) {
    return ConnectionWatch.of(targetOf(possiblyGuarded));
  }

  private static Connection targetOf(Connection possiblyGuarded) {
    return Proxy.isProxyClass(possiblyGuarded.getClass())
            && Proxy.getInvocationHandler(possiblyGuarded) instanceof JdbcGuard guard
        ? (Connection) guard.target()
        : possiblyGuarded;
  }
}
