// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.schema.TablesInOtherSchemas;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the tables that a database lacks, before a store needs them. Thread-safe. */
public final class MissingTableFinder {
  private static final Logger log = LoggerFactory.getLogger(MissingTableFinder.class);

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

  /**
   * Names the other schemas that have a table which {@link #findScriptsByMissingTable} has found
   * missing; see {@link TablesInOtherSchemas#describeWhereTableIs}.
   */
  public String describeWhereTableIs(String table) {
    return queryCatalog((connection, dialect) ->
        TablesInOtherSchemas.describeWhereTableIs(connection, dialect, table));
  }

  /**
   * Warns of hidden tables, if {@link #findScriptsByMissingTable} has reached a database that can
   * have them.
   */
  public void warnOfHiddenTables() {
    JdbcTransactionRunner.DatabaseInfo database = transactions.cachedDatabaseInfo();
    if (database != null && database.dialect().settingsCheck().hiddenTablesQuery().isPresent()) {
      queryCatalog((connection, dialect) -> {
        TablesInOtherSchemas.warnOfHiddenTables(connection, dialect);
        return "";
      });
    }
  }

  /** Runs a query outside a transaction. Returns an empty text if the database does not answer. */
  private String queryCatalog(BiFunction<Connection, Dialect, String> query) {
    Dialect dialect = Objects.requireNonNull(transactions.cachedDatabaseInfo()).dialect();
    try (Connection connection = transactions.openConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      if (!autoCommit) {
        CallerTransactionGuard.requireNoOpenTransaction(connection, dialect);
      }
      connection.setAutoCommit(true);
      try {
        return query.apply(connection, dialect);
      } finally {
        connection.setAutoCommit(autoCommit);
      }
    } catch (SQLException | IllegalStateException failure) {
      log.debug("The schemas of Bowline's tables cannot be read", failure);
      return "";
    }
  }
}
