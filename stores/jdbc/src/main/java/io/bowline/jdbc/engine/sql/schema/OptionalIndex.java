// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index that released tables lack, and without which a store works at a higher cost. It has a
 * script of its own, since building it on a large table takes long. Thread-safe.
 */
public final class OptionalIndex {
  private static final Logger log = LoggerFactory.getLogger(OptionalIndex.class);

  private final String name;
  private final String table;
  private final String costIfMissing;

  /** The addresses of the databases for which the index was considered. */
  private final Set<String> checkedDatabaseAddresses = ConcurrentHashMap.newKeySet();

  /**
   * Describes an index. Keep the object in a constant, so that the index is suggested once in a
   * process.
   *
   * @param name such as {@code bowline_outbox_key}, whose script is {@code index-outbox-key-….sql}
   * @param costIfMissing what happens without it: {@code "unparking a key reads all parked rows"}
   */
  public OptionalIndex(String name, String table, String costIfMissing) {
    this.name = name;
    this.table = table;
    this.costIfMissing = costIfMissing;
  }

  /** The name of the script resource that creates the index. */
  public String scriptName(Dialect dialect) {
    return SchemaScript.resourceName(
        name.replaceFirst("^bowline", "index").replace('_', '-'), dialect);
  }

  /** Whether the index exists and queries can use it. Each call asks the database. */
  public boolean exists(Transaction transaction) throws SQLException {
    return transaction.queryLong(transaction.dialect().usableIndexQuery(), table, name) > 0;
  }

  /**
   * Logs the script if the index is missing; only the first call for a database does anything. Call
   * it when the cost has shown, so that a service with small tables is not bothered.
   */
  public void warnOnceIfMissing(Transaction transaction) throws SQLException {
    String address = transaction.redactedAddress();
    if (checkedDatabaseAddresses.contains(address)) {
      return;
    }
    boolean missing = !exists(transaction);
    if (checkedDatabaseAddresses.add(address) && missing) {
      log.warn(
          "Table {} at {} lacks the optional index {}, so {}. To add it, run {} from the jar of"
              + " bowline-store-jdbc. Logged once",
          table,
          address,
          name,
          costIfMissing,
          scriptName(transaction.dialect()));
    }
  }
}
