// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.schema.TablesInOtherSchemas;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.tables.TableGrants;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/**
 * Bowline's tables; their names begin with {@code bowline_}. The statements that create them are in
 * the jar of this module: {@code bowline/schema-postgresql.sql}, {@code schema-mysql.sql} (also for
 * MariaDB) and {@code schema-h2.sql}; {@link JdbcRetryStore} has {@code retry-….sql}, and {@link
 * JdbcOutbox#scheduling} has {@code scheduled-….sql}. They can be run repeatedly, and only add what
 * is missing. With Flyway, add the location {@code classpath:bowline/tables/postgresql}, {@code
 * mysql} or {@code mariadb}. With Liquibase, include {@code bowline/liquibase.xml}. Only the
 * features in use need their tables: see {@link #only}. Thread-safe.
 */
public final class JdbcSchema {
  static final List<String> ALL_FEATURE_NAMES =
      List.of(
          "outbox",
          "inbox",
          "version-guard",
          "dedupe",
          "attempts",
          "gaps",
          "locks",
          "ids",
          "retry",
          "scheduled");

  private final DataSource database;

  /** The features whose tables are chosen; an empty list means all features. */
  private final List<String> features;

  private JdbcSchema(DataSource database, List<String> features) {
    this.features = features;
    this.database = database;
  }

  /**
   * Returns the schema of Bowline's tables for this database, without connecting to the database
   * yet.
   */
  public static JdbcSchema of(DataSource database) {
    return new JdbcSchema(CallerTransactionGuard.unwrapSpringProxy(database), List.of());
  }

  /**
   * Returns a copy with only the tables of these features. Each has a script of its name, such as
   * {@code bowline/outbox-postgresql.sql}. The default is all.
   *
   * @param features of outbox, inbox, version-guard, dedupe, attempts, gaps, locks, ids, retry,
   *     scheduled
   * @throws IllegalArgumentException if there is none, or one is unknown
   */
  @CheckReturnValue
  public JdbcSchema only(String... features) {
    return new JdbcSchema(database, requireKnown(List.of(features)));
  }

  private static List<String> requireKnown(List<String> named) {
    if (named.isEmpty() || !ALL_FEATURE_NAMES.containsAll(named)) {
      throw new IllegalArgumentException(
          "Cannot choose the tables of %s: name some of %s".formatted(named, ALL_FEATURE_NAMES));
    }
    return named;
  }

  private static String ddl(Dialect dialect, List<String> features) {
    String tables =
        features.isEmpty()
            ? ddl(dialect)
            : features.stream()
                .map(feature -> readResource(SchemaScript.resourceName(feature, dialect)))
                .collect(Collectors.joining("\n"));
    return dialect.patchReleasedScript(tables)
        + dialect.tuningScript().map(script -> "\n" + readResource(script)).orElse("");
  }

  /**
   * The statements that create the tables in this database. On MariaDB and MySQL they name the
   * engine InnoDB, which the files leave to the server. On PostgreSQL they end with {@code
   * bowline/vacuum-postgresql.sql}.
   *
   * @throws JdbcStoreException if the database cannot be reached
   * @throws IllegalArgumentException if the database is not supported
   */
  public String ddl() {
    try (Connection connection = database.getConnection()) {
      // The connection is unwrapped, because a pool that sees getMetaData() rolls back, which
      // undoes settings that the pool has not committed.
      Connection own =
          connection.isWrapperFor(Connection.class)
              ? connection.unwrap(Connection.class)
              : connection;
      return ddl(Dialects.of(own.getMetaData()), features);
    } catch (SQLException failure) {
      throw new JdbcStoreException(
          "Cannot identify the database: " + failure.getMessage(), failure, false);
    }
  }

  /**
   * The rights on the tables of these features; of all if none is named.
   *
   * @throws IllegalArgumentException if a feature is unknown
   * @hidden for the command line
   */
  @Internal
  @SuppressWarnings("exports")
  public static TableGrants grants(String... features) {
    List<String> chosen = features.length == 0 ? List.of() : requireKnown(List.of(features));
    return new TableGrants(ddl(Dialects.all().getFirst(), chosen));
  }

  /** The statements of all scripts of a dialect. */
  static String ddl(Dialect dialect) {
    return Arrays.stream(SchemaScript.values())
        .map(script -> readResource(script.resourceName(dialect)))
        .collect(Collectors.joining("\n"));
  }

  static String readResource(String file) {
    try (InputStream in = JdbcSchema.class.getClassLoader().getResourceAsStream(file)) {
      if (in == null) {
        throw new IllegalStateException("No " + file + " on the class path: is the jar whole?");
      }
      return new String(in.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read " + file, e);
    }
  }

  /** The statements of a script, without comments. Each ends at the end of a line. */
  static List<String> splitStatements(String ddl) {
    String bare = ddl.replaceAll("--[^\n]*", "");
    return Arrays.stream(bare.split(";\\s*(\n|$)"))
        .map(String::strip)
        .filter(s -> !s.isEmpty())
        .toList();
  }

  /**
   * Creates missing tables, for development and tests. In production use a migration, with rights
   * that the service itself does not need. Several instances of a service may call this at the same
   * time; on H2 only if they run in one JVM. If nothing is missing, no table is locked. On
   * PostgreSQL, they are created in the first schema of the search path, with a warning if they
   * hide others.
   *
   * @throws JdbcStoreException if a table cannot be created; earlier ones may exist then
   * @throws IllegalArgumentException if the database is not supported
   * @throws IllegalStateException if the data source returned the connection of another transaction
   */
  public void create() {
    try (Connection connection = database.getConnection()) {
      UnsafeDatabase.checkMiddleware(connection);
      Dialect dialect = Dialects.of(connection.getMetaData());
      boolean autoCommit = connection.getAutoCommit();
      if (!autoCommit) {
        CallerTransactionGuard.requireNoOpenTransaction(connection, dialect);
      }
      connection.setAutoCommit(true);
      try (Statement statement = connection.createStatement()) {
        for (String sql : splitStatements(ddl(dialect, features))) {
          dialect.createIfMissing(statement, sql);
        }
        TablesInOtherSchemas.warnOfHiddenTables(connection, dialect);
        dialect.settingsCheck().prepareDatabase(new Transaction(connection, dialect));
      } finally {
        connection.setAutoCommit(autoCommit);
      }
    } catch (SQLException failure) {
      throw new JdbcStoreException(
          "Cannot create Bowline's tables: "
              + failure.getMessage()
              + SqlFailureClassifier.adviceFor(failure),
          failure,
          false);
    }
  }
}
