// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

  /** Unlike PostgreSQL's information schema, this has the tables without rights too. */
  private static final String POSTGRESQL_SCHEMAS_OF_TABLE =
      "select schemaname from pg_catalog.pg_tables where tablename = ? order by 1";

  private static final String SCHEMAS_OF_TABLE =
      "select table_schema from information_schema.tables where table_name = ? order by 1";

  private static final String HIDDEN_TABLES =
      "select used.nspname, hidden.nspname, c.relname from pg_catalog.pg_class c"
          + " join pg_catalog.pg_namespace hidden on hidden.oid = c.relnamespace"
          + " join pg_catalog.pg_class u on u.relname = c.relname and u.oid <> c.oid"
          + " join pg_catalog.pg_namespace used on used.oid = u.relnamespace"
          + " where c.relname ~ '^bowline_' and c.relkind in ('r', 'p') and u.relkind in ('r', 'p')"
          + " and hidden.nspname = any(current_schemas(false))"
          + " and used.nspname = any(current_schemas(false))"
          + " and pg_catalog.pg_table_is_visible(u.oid) order by 1, 2, 3";

  private TablesInOtherSchemas() {}

  /**
   * Names the schemas that have a table which the connection cannot find, and how to reach them.
   *
   * @return sentences that end before the advice to create the table; empty if no schema has it
   */
  public static String describeWhereTableIs(Connection connection, Dialect dialect, String table) {
    boolean isPostgresql = dialect.equals(Dialects.POSTGRESQL);
    boolean isH2 = dialect.equals(Dialects.H2);
    List<String> schemas = new ArrayList<>();
    try (PreparedStatement query =
        connection.prepareStatement(
            isPostgresql ? POSTGRESQL_SCHEMAS_OF_TABLE : SCHEMAS_OF_TABLE)) {
      if (!isH2) { // there the limit would stay with the session
        query.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
      }
      query.setMaxRows(MAX_SCHEMAS_NAMED + 1);
      query.setString(
          1,
          isH2 && connection.getMetaData().storesUpperCaseIdentifiers()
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
    String cure =
        isPostgresql
            ? "add its schema to currentSchema in the JDBC address, and grant usage on that schema"
            : isH2
                ? "name its schema as SCHEMA in the JDBC address"
                : "name its schema as the database of the JDBC address";
    return "There is a table %s in %s %s. If it is this service's, do not create a second one, but %s. Otherwise: "
        .formatted(
            table,
            schemas.size() == 1 ? "schema" : "the schemas",
            String.join(", ", schemas),
            cure);
  }

  /** Warns of tables that hide others of their name on PostgreSQL's search path. */
  public static void warnOfHiddenTables(Connection connection, Dialect dialect) {
    if (!dialect.equals(Dialects.POSTGRESQL)) {
      return;
    }
    Map<List<String>, List<String>> tablesBySchemas = new LinkedHashMap<>();
    try (PreparedStatement query = connection.prepareStatement(HIDDEN_TABLES)) {
      query.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          tablesBySchemas
              .computeIfAbsent(
                  List.of(rows.getString(1), rows.getString(2)), any -> new ArrayList<>())
              .add(rows.getString(3));
        }
      }
    } catch (SQLException failure) {
      log.debug("The search path cannot be checked for hidden tables", failure);
    }
    tablesBySchemas.forEach(
        (schemas, tables) -> {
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
