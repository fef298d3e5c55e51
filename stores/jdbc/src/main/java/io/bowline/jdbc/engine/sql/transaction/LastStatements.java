// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.UnitOfWork;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds what a transaction that Bowline commits itself runs just before that commit. It is attached
 * to the {@link UnitOfWork} of such a transaction.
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
