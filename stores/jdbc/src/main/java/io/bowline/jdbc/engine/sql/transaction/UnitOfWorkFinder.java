// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Finds the transaction of a connection, whoever runs it. Thread-safe. */
public final class UnitOfWorkFinder {
  private static volatile ConnectionWatch.UnitLookup ofFramework = _ -> Optional.empty();

  private static volatile TimeLimits timeLimits = _ -> Optional.empty();

  /** A framework keeps a deadline for each connection. */
  public interface TimeLimits {
    Optional<Duration> findTimeLeft(Connection connection) throws SQLException;
  }

  private UnitOfWorkFinder() {}

  public static void setTimeLimits(TimeLimits limits) {
    timeLimits = limits;
  }

  public static Optional<Duration> findTimeLeft(Connection connection) throws SQLException {
    return timeLimits.findTimeLeft(connection);
  }

  public static void setFrameworkLookup(ConnectionWatch.UnitLookup lookup) {
    ofFramework = lookup;
  }

  /** Returns nothing if the caller commits the connection. */
  public static Optional<UnitOfWork> find(Connection connection) throws SQLException {
    if (connection.isWrapperFor(UnitOfWork.class)) {
      return Optional.of(connection.unwrap(UnitOfWork.class));
    }
    Connection target = ConnectionWatch.targetOf(connection);
    Optional<UnitOfWork> ofManager =
        UnitOfWork.findByResource(resource ->
            (resource instanceof JoinableTransaction handler ? handler.connection() : resource)
                    instanceof Connection known
                && ConnectionWatch.targetOf(known).equals(target));
    return ofManager.isPresent() ? ofManager : findOfFramework(connection);
  }

  public static Optional<UnitOfWork> findOfFramework(Connection connection) throws SQLException {
    return ofFramework.findUnit(connection);
  }
}
