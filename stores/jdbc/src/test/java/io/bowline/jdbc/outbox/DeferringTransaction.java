// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import io.bowline.jdbc.engine.deferred.CallerTransactions;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** A transaction whose commit numbers its appends, as one of Spring does. */
public final class DeferringTransaction implements AutoCloseable {
  private static final Map<Connection, DeferredAppends> OPEN = new ConcurrentHashMap<>();

  static {
    CallerTransactions.INSTALLED.set(
        new CallerTransactions() {
          @Override
          public Optional<DeferredAppends> findDeferredAppends(Connection connection) {
            return Optional.ofNullable(OPEN.get(connection));
          }
        });
  }

  public final Connection connection;
  private final DeferredAppends appends = new DeferredAppends();

  public DeferringTransaction(DataSource database) throws SQLException {
    connection = database.getConnection();
    connection.setAutoCommit(false);
    OPEN.put(connection, appends);
  }

  void numberRows() throws SQLException {
    appends.numberRows(() -> connection);
  }

  public void commit() throws SQLException {
    numberRows();
    connection.commit();
  }

  /** Rolls back what is not committed. */
  @Override
  public void close() throws SQLException {
    OPEN.remove(connection);
    try (connection) {
      connection.rollback();
    }
  }
}
