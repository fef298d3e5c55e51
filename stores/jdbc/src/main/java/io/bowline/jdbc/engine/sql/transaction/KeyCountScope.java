// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.outbox.engine.store.AppendedKeyCounter;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * The time in which this thread's appends on a connection are known to belong to one transaction,
 * so that their keys count together. A connection alone does not show where its transactions end.
 */
public final class KeyCountScope {
  private static final ThreadLocal<@Nullable KeyCountScope> CURRENT = new ThreadLocal<>();

  private final Connection connection;
  private final AppendedKeyCounter counter;

  private KeyCountScope(Connection connection, AppendedKeyCounter counter) {
    this.connection = connection;
    this.counter = counter;
  }

  /** Work that may append. */
  public interface Work<T, E extends Exception> {
    T run() throws E;
  }

  /** Runs work whose appends on this connection are counted for one transaction. */
  public static <T, E extends Exception> T run(
      Connection connection, AppendedKeyCounter ofTransaction, Work<T, E> work) throws E {
    KeyCountScope enclosing = CURRENT.get();
    CURRENT.set(new KeyCountScope(connection, ofTransaction));
    try {
      return work.run();
    } finally {
      CURRENT.set(enclosing);
    }
  }

  /** The counter of this connection's transaction, or a new one if that is not known. */
  public static AppendedKeyCounter counterOf(Connection connection) {
    KeyCountScope scope = CURRENT.get();
    return scope != null && scope.connection.equals(connection)
        ? scope.counter
        : new AppendedKeyCounter();
  }
}
