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

  private static final String MYSQL_TABLE_COUNT =
      "select count(*) from information_schema.tables where table_name = 'bowline_outbox'";

  /** How often MySQL's server is asked whether its driver knows the selected database: 5 s. */
  private static final long DRIVER_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private volatile long nextDriverCheckNanos = System.nanoTime();

  /** MySQL's driver does not notice the statement {@code USE}, so then each append must ask. */
  private volatile boolean driverMissesSelection;

  /** Whether the account has an outbox table in several databases; assumed until it is counted. */
  private volatile boolean reachesSeveralTables = true;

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

  /** Finds out whether {@code USE} could lead to another table. For a background transaction. */
  void countReachableTables(Transaction transaction) throws SQLException {
    if (isMysql(transaction) && !driverTracksSelection(transaction.databaseAddress())) {
      reachesSeveralTables = transaction.queryLong(MYSQL_TABLE_COUNT) > 1;
    }
  }

  private static boolean isMysql(Transaction transaction) {
    return !List.of(Dialects.POSTGRESQL, Dialects.H2).contains(transaction.dialect());
  }

  private static boolean driverTracksSelection(DatabaseAddress address) {
    return address.url().startsWith("jdbc:mariadb:");
  }

  private DatabaseAddress findAddress(Transaction transaction) throws SQLException {
    DatabaseAddress ofDriver = transaction.databaseAddress();
    boolean mustAsk =
        driverMissesSelection
            || (reachesSeveralTables && !driverTracksSelection(ofDriver))
            || System.nanoTime() - nextDriverCheckNanos >= 0;
    if (!isMysql(transaction) || !mustAsk) {
      return ofDriver;
    }
    nextDriverCheckNanos = System.nanoTime() + DRIVER_CHECK_NANOS;
    String selected =
        transaction
            .queryFirst("select database()", row -> String.valueOf(row.getString(1)))
            .orElseThrow();
    if (selected.equalsIgnoreCase(ofDriver.catalog())) {
      return ofDriver;
    }
    driverMissesSelection = true;
    return new DatabaseAddress(ofDriver.url(), selected);
  }
}
