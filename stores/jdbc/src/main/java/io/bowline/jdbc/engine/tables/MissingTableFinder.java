// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.SchemaScript;
import io.bowline.jdbc.engine.sql.SqlFailureClassifier;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.sql.DataSource;

/** Finds the tables that a database lacks, before a store needs them. Thread-safe. */
public final class MissingTableFinder {
  private final JdbcTransactionRunner transactions;

  public MissingTableFinder(DataSource database) {
    this.transactions = new JdbcTransactionRunner(database);
  }

  /**
   * Maps each given table that does not exist to the script that creates it.
   *
   * @throws RuntimeException if the database cannot answer, as during an outage
   */
  public Map<String, String> findScriptsByMissingTable(Collection<String> tables) {
    Map<String, String> missing = new TreeMap<>();
    for (String table : tables) {
      try {
        transactions.run(
            "Finding " + table, t -> t.queryLong("select 1 from " + table + " where 1 = 0"));
      } catch (JdbcStoreException failure) {
        if (SqlFailureClassifier.findSqlException(failure)
            .filter(SqlFailureClassifier::isMissingTable)
            .isEmpty()) {
          throw failure;
        }
        SchemaScript script =
            table.equals(OutboxTables.SCHEDULED.name())
                ? SchemaScript.SCHEDULED
                : SchemaScript.SCHEMA;
        missing.put(
            table,
            script.resourceName(
                Objects.requireNonNull(transactions.cachedDatabaseInfo()).dialect()));
      }
    }
    return missing;
  }
}
