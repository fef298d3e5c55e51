// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.engine.sql.DatabaseAddress;
import io.bowline.jdbc.engine.sql.Dialects;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Finds out which outbox table a transaction writes to, usually without a round trip. Thread-safe.
 */
final class OutboxLocator {
  private static final String POSTGRESQL_TABLE_ID =
      "select cast(to_regclass('bowline_outbox') as oid)";

  /** How often MySQL's server is asked whether its driver knows the selected database: 5 s. */
  private static final long DRIVER_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private volatile long nextDriverCheckNanos = System.nanoTime();

  /** MySQL's driver does not notice the statement {@code USE}, so then each append must ask. */
  private volatile boolean driverMissesSelection;

  /**
   * One outbox table.
   *
   * @param tableId distinguishes the schemas of PostgreSQL; 0 elsewhere
   */
  record Location(DatabaseAddress address, long tableId) {}

  /** The result is known after the next statement of the transaction. */
  Supplier<Location> locateWithNextStatement(Transaction transaction) throws SQLException {
    DatabaseAddress address = findAddress(transaction);
    AtomicLong tableId = new AtomicLong();
    if (transaction.dialect().equals(Dialects.POSTGRESQL)) {
      transaction.queryWithNext(POSTGRESQL_TABLE_ID, row -> tableId.set(row.getLong(1)));
    }
    return () -> new Location(address, tableId.get());
  }

  private DatabaseAddress findAddress(Transaction transaction) throws SQLException {
    DatabaseAddress ofDriver = transaction.databaseAddress();
    boolean isMysql = !List.of(Dialects.POSTGRESQL, Dialects.H2).contains(transaction.dialect());
    if (!isMysql || (!driverMissesSelection && System.nanoTime() - nextDriverCheckNanos < 0)) {
      return ofDriver;
    }
    nextDriverCheckNanos = System.nanoTime() + DRIVER_CHECK_NANOS;
    String selected =
        transaction
            .first("select database()", row -> String.valueOf(row.getString(1)))
            .orElseThrow();
    if (selected.equalsIgnoreCase(ofDriver.catalog())) {
      return ofDriver;
    }
    driverMissesSelection = true;
    return new DatabaseAddress(ofDriver.url(), selected);
  }
}
