// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds what a transaction that Bowline commits itself runs just before that commit. It is found
 * through the transaction's {@link GuardedConnection}, also behind the wrappers of other libraries.
 */
public final class LastStatements {
  private final Connection connection;
  private @Nullable Step step;

  /** The statements. */
  public interface Step {
    void run(Connection connection) throws SQLException;
  }

  LastStatements(Connection connection) {
    this.connection = connection;
  }

  /** The connection behind the guard. */
  public Connection connection() {
    return connection;
  }

  /** Empty unless Bowline commits the transaction of this connection. */
  public static Optional<LastStatements> of(Connection connection) throws SQLException {
    return connection.isWrapperFor(LastStatements.class)
        ? Optional.of(connection.unwrap(LastStatements.class))
        : Optional.empty();
  }

  /** Returns the step of the current transaction, which the first call creates. */
  public synchronized <T extends Step> T findOrCreate(Class<T> type, Supplier<T> factory) {
    if (step == null) {
      step = factory.get();
    }
    return type.cast(step);
  }

  /** Returns the step, and leaves none for a further transaction on the connection. */
  synchronized @Nullable Step remove() {
    Step last = step;
    step = null;
    return last;
  }
}
