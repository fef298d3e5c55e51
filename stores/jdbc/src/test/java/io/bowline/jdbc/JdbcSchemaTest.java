// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tables, on H2 in memory. {@link SchemaCreationIT} creates them on the servers. */
final class JdbcSchemaTest {

  /**
   * Who changes a schema writes down in docs/internals/decisions how users come from one to the
   * other.
   */
  @ParameterizedTest
  @MethodSource("io.bowline.jdbc.engine.sql.vendor.Dialects#all")
  void theStatementsAreThoseThatUsersRan(Dialect dialect) {
    for (SchemaScript script : SchemaScript.values()) {
      String file = script.resourceName(dialect);
      assertEquals(
          JdbcSchema.readResource(file.replace("bowline/", "golden-")),
          JdbcSchema.readResource(file));
    }
  }

  @ParameterizedTest
  @MethodSource("io.bowline.jdbc.engine.sql.vendor.Dialects#all")
  void everyDefinitionMayBeRunAgainAndHasBowlinesPrefix(Dialect dialect) {
    SqlScript.definitions(dialect).stream()
        .filter(
            sql -> !sql.matches("(?s).*(bowline_alter|bowline_lock_wait|alter table bowline_).*"))
        .forEach(sql ->
            assertTrue(
                sql.matches("(?s)create (table|index) if not exists bowline_.*"), () -> sql));
  }

  @Test
  void tablesAreMadeOnceAndStay() throws SQLException {
    var database = TestDatabases.h2();
    JdbcSchema schema = JdbcSchema.of(database);
    schema.create();
    schema.create();
    assertEquals(JdbcSchema.ddl(Dialects.H2), schema.ddl());
    try (Connection connection = database.getConnection()) {
      TestDatabases.LANES.requireReadable(connection, Dialects.H2);
    }
  }

  @Test
  void aMissingTableSaysWhatToRun() {
    JdbcTransactionRunner transactions =
        new JdbcTransactionRunner(TestDatabases.h2(), TestDatabases.LANES);
    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, () -> transactions.run("A test", _ -> 1))
                .getMessage());
    assertTrue(said.contains("bowline_gap_lane"), said);
    assertTrue(said.contains("bowline/schema-h2.sql"), said);
    assertTrue(said.contains("JdbcSchema.of(dataSource).create()"), said);
  }

  @Test
  void aPlaceHasNoSecrets() {
    assertEquals(
        "jdbc:postgresql://host:5432/db",
        JdbcUrlRedactor.redactUrl("jdbc:postgresql://host:5432/db?user=me&password=secret"));
    assertEquals(
        "jdbc:mariadb://host/db", JdbcUrlRedactor.redactUrl("jdbc:mariadb://me:secret@host/db"));
    assertEquals("jdbc:h2:mem:x", JdbcUrlRedactor.redactUrl("jdbc:h2:mem:x;PASSWORD=secret"));
  }

  /** Migration tools record a script's checksum, which would change whenever a page moves. */
  @Test
  void noScriptNamesAPageOfTheManual() throws IOException {
    try (Stream<Path> scripts = Files.list(Path.of("src", "main", "resources", "bowline"))) {
      assertEquals(
          List.of(),
          scripts
              .map(script -> "bowline/" + script.getFileName())
              .filter(script -> JdbcSchema.readResource(script).contains(".md"))
              .toList());
    }
  }

  @Test
  void theScriptsOfTheFeaturesAddUpToTheWholeOnes() {
    for (String dialect : List.of("postgresql", "mysql", "h2")) {
      assertEquals(
          statementsOf(List.of("schema", "retry", "scheduled"), dialect),
          statementsOf(JdbcSchema.ALL_FEATURE_NAMES, dialect));
    }
  }

  private static List<String> statementsOf(List<String> scripts, String dialect) {
    return scripts.stream()
        .map(name -> JdbcSchema.readResource("bowline/" + name + "-" + dialect + ".sql"))
        .flatMap(text -> JdbcSchema.splitStatements(text).stream())
        .map(sql -> sql.replaceAll("\\s+", " "))
        .distinct()
        .sorted()
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PostgreSQL", "MySQL", "MariaDB"})
  void tablesAreMadeInAnH2ThatImitatesAnotherDatabase(String mode) throws SQLException {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:imitating%s;MODE=%s;DATABASE_TO_LOWER=TRUE".formatted(mode, mode));
    try (Connection connection = database.getConnection()) {
      JdbcSchema.of(database).create();
      TestDatabases.LANES.requireReadable(connection, Dialects.H2);
    }
  }
}
