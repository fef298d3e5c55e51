// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds Bowline's tables in schemas where a connection does not use them. The results are only
 * advice, so a query that fails finds nothing. The connection must be in auto-commit mode, since
 * such a failure could end a transaction. Thread-safe.
 */
public final class TablesInOtherSchemas {
  private static final Logger log = LoggerFactory.getLogger(TablesInOtherSchemas.class);

  /** Shared, since a start may both create the tables and check them. */
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(log);

  private static final int MAX_SCHEMAS_NAMED = 5;
  private static final int QUERY_TIMEOUT_SECONDS = 2;

  private TablesInOtherSchemas() {}

  /**
   * Names the schemas that have a table which the connection cannot find, and how to reach them.
   *
   * @return sentences that end before the advice to create the table; empty if no schema has it
   */
  public static String describeWhereTableIs(Connection connection, Dialect dialect, String table) {
    List<String> schemas = new ArrayList<>();
    try (PreparedStatement query =
        connection.prepareStatement(dialect.settingsCheck().schemasOfTableQuery())) {
      if (!dialect.transactionControl().keepsQueryTimeoutInSession()) {
        query.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
      }
      query.setMaxRows(MAX_SCHEMAS_NAMED + 1);
      query.setString(
          1,
          connection.getMetaData().storesUpperCaseIdentifiers()
              ? table.toUpperCase(Locale.ROOT)
              : table);
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          schemas.add(
              schemas.size() < MAX_SCHEMAS_NAMED
                  ? LogSafeText.formatName(rows.getString(1))
                  : "and others");
        }
      }
    } catch (SQLException failure) {
      log.debug("The other schemas cannot be searched for table {}", table, failure);
    }
    if (schemas.isEmpty()) {
      return "";
    }
    return "There is a table %s in %s %s. If it is this service's, do not create a second one, but %s. Otherwise: "
        .formatted(
            table,
            schemas.size() == 1 ? "schema" : "the schemas",
            String.join(", ", schemas),
            dialect.settingsCheck().adviceToReachSchema());
  }

  /** Warns of tables that hide others of their name on PostgreSQL's search path. */
  public static void warnOfHiddenTables(Connection connection, Dialect dialect) {
    Optional<String> hiddenTables = dialect.settingsCheck().hiddenTablesQuery();
    if (hiddenTables.isEmpty()) {
      return;
    }
    Map<List<String>, List<String>> tablesBySchemas = new LinkedHashMap<>();
    try (PreparedStatement query = connection.prepareStatement(hiddenTables.get())) {
      query.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          tablesBySchemas
              .computeIfAbsent(
                  List.of(rows.getString(1), rows.getString(2)), _ -> new ArrayList<>())
              .add(rows.getString(3));
        }
      }
    } catch (SQLException failure) {
      log.debug("The search path cannot be checked for hidden tables", failure);
    }
    tablesBySchemas.forEach((schemas, tables) -> {
      String place = JdbcUrlRedactor.of(connection);
      String used = LogSafeText.formatName(schemas.get(0));
      THROTTLED_LOG.warnFor(
          place + schemas,
          "On the search path of {}, schema {} hides these tables of schema {}: {}. Messages"
              + " that wait in the hidden tables are not sent, and duplicates that only they"
              + " know take effect again. If the tables in {} were created by mistake, wait"
              + " until they hold no unsent, scheduled or retried message. Then stop the"
              + " service, copy the rows of their inbox to the hidden one, and drop them. Do"
              + " not use bowline.create-tables=always or JdbcSchema.create() with this path."
              + " If both sets are meant, turn this logger off",
          place,
          used,
          LogSafeText.formatName(schemas.get(1)),
          String.join(", ", tables),
          used);
    });
  }
}
