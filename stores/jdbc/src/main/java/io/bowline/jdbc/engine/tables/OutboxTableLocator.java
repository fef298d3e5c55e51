// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Finds out which outbox table a transaction writes to, usually without a round trip. Thread-safe.
 */
final class OutboxTableLocator {
  private static final String POSTGRESQL_TABLE_ID_COLUMN =
      "cast(to_regclass('bowline_outbox') as oid)";

  private static final String MYSQL_OUTBOX_TABLE_COUNT_QUERY =
      "select count(*) from information_schema.tables where table_name = 'bowline_outbox'";

  /** How often MySQL's server is asked whether its driver knows the selected database: 5 s. */
  private static final long SELECTED_DATABASE_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private volatile long nextSelectedDatabaseCheckNanos = System.nanoTime();

  /**
   * Whether the driver has missed a {@code USE} statement, as MySQL's does. Each append must then
   * ask the server which database is selected.
   */
  private volatile boolean driverMissesDatabaseSwitches;

  /** Whether the account has an outbox table in several databases; assumed until it is counted. */
  private volatile boolean accountSeesSeveralOutboxTables = true;

  /**
   * One outbox table.
   *
   * @param tableId distinguishes the schemas of PostgreSQL; 0 elsewhere
   */
  record TableLocation(DatabaseAddress address, long tableId) {}

  /**
   * Finds the outbox table that this transaction writes to. The returned supplier has the answer
   * only after the transaction's next statement.
   */
  Supplier<TableLocation> locateWithNextStatement(Transaction transaction) throws SQLException {
    DatabaseAddress address = findAddress(transaction);
    AtomicLong tableId = new AtomicLong();
    if (transaction.dialect().equals(Dialects.POSTGRESQL)) {
      transaction.selectWithNextStatement(
          POSTGRESQL_TABLE_ID_COLUMN, row -> tableId.set(row.getLong(1)));
    }
    return () -> new TableLocation(address, tableId.get());
  }

  /**
   * Finds out whether the MySQL account sees outbox tables in several databases, so that a {@code
   * USE} statement could redirect an append. Call it in a background transaction.
   */
  void detectSeveralOutboxTables(Transaction transaction) throws SQLException {
    if (isMysql(transaction) && !driverTracksSelectedDatabase(transaction.databaseAddress())) {
      accountSeesSeveralOutboxTables = transaction.queryLong(MYSQL_OUTBOX_TABLE_COUNT_QUERY) > 1;
    }
  }

  private static boolean isMysql(Transaction transaction) {
    return Dialects.isMysql(transaction.dialect());
  }

  private static boolean driverTracksSelectedDatabase(DatabaseAddress address) {
    return address.url().startsWith("jdbc:mariadb:");
  }

  private DatabaseAddress findAddress(Transaction transaction) throws SQLException {
    DatabaseAddress ofDriver = transaction.databaseAddress();
    boolean mustAsk =
        driverMissesDatabaseSwitches
            || (accountSeesSeveralOutboxTables && !driverTracksSelectedDatabase(ofDriver))
            || System.nanoTime() - nextSelectedDatabaseCheckNanos >= 0;
    if (!isMysql(transaction) || !mustAsk) {
      return ofDriver;
    }
    nextSelectedDatabaseCheckNanos = System.nanoTime() + SELECTED_DATABASE_CHECK_INTERVAL_NANOS;
    String selected =
        transaction
            .queryFirst("select database()", row -> String.valueOf(row.getString(1)))
            .orElseThrow();
    if (selected.equalsIgnoreCase(ofDriver.catalog())) {
      return ofDriver;
    }
    driverMissesDatabaseSwitches = true;
    return new DatabaseAddress(ofDriver.url(), selected);
  }
}
