// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.deferred.DeferredAppends;
import io.bowline.jdbc.engine.sql.transaction.UnitOfWorkFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** A transaction whose commit numbers its appends, as one of Spring does. */
public final class DeferringTransaction implements AutoCloseable {
  private static final Map<Connection, UnitOfWork> OPEN = new ConcurrentHashMap<>();

  static {
    UnitOfWorkFinder.setFrameworkLookup(connection -> Optional.ofNullable(OPEN.get(connection)));
  }

  public final Connection connection;
  private final DeferredAppends appends = new DeferredAppends();

  public DeferringTransaction(DataSource database) throws SQLException {
    connection = database.getConnection();
    connection.setAutoCommit(false);
    UnitOfWork unit = new UnitOfWork();
    var _ = unit.findOrAttach(DeferredAppends.Lookup.class, () -> _ -> Optional.of(appends));
    OPEN.put(connection, unit);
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
