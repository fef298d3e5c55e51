// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A service with migrations of its own adds the jar's location to Flyway. */
@ExtendWith(OutputCaptureExtension.class)
final class FlywayLocationIT {
  private static final String TABLES = "classpath:bowline/tables/";
  private static final String READ_TABLES =
      "select written_by from bowline_inbox, bowline_retry_key, bowline_outbox_scheduled";

  private final Path migrations;

  FlywayLocationIT(@TempDir Path migrations) {
    this.migrations = migrations;
  }

  @BeforeEach
  void writeOwnMigration() throws IOException {
    Files.writeString(migrations.resolve("V1__orders.sql"), "create table orders (id int)");
  }

  private static DataSource createDatabase(String vendor) {
    return new DriverManagerDataSource(Databases.create(vendor));
  }

  private FluentConfiguration configure(DataSource database, String location) {
    return Flyway.configure()
        .dataSource(database)
        .failOnMissingLocations(true)
        .locations("filesystem:" + migrations, location);
  }

  private void migrate(DataSource database, String location) {
    configure(database, location).load().migrate();
  }

  private void migrateWithoutBowline(DataSource database) {
    Flyway.configure().dataSource(database).locations("filesystem:" + migrations).load().migrate();
  }

  private static void assertTablesAndOwnHistory(DataSource database) {
    JdbcTemplate sql = new JdbcTemplate(database);
    assertEquals(List.of(), sql.queryForList(READ_TABLES));
    assertEquals(
        List.of("V1__orders.sql"),
        sql.queryForList("select script from flyway_schema_history", String.class));
  }

  /** Returns a connection whose open transaction has the locks of a handler that appends. */
  private static Connection beginWriting(DataSource database) throws SQLException {
    Connection handler = database.getConnection();
    handler.setAutoCommit(false);
    try (Statement statement = handler.createStatement()) {
      statement.executeUpdate("delete from bowline_inbox");
      statement.executeUpdate("delete from bowline_outbox");
    }
    return handler;
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void theReleaseBeforeBowlineStartsAgain(String vendor) {
    DataSource database = createDatabase(vendor);
    migrateWithoutBowline(database);
    migrate(database, TABLES + vendor);

    migrateWithoutBowline(database);
    migrate(database, TABLES + vendor);

    assertTablesAndOwnHistory(database);
  }

  @ParameterizedTest
  @CsvSource({"postgresql, true", "postgresql, false", "mariadb, true", "mariadb, false"})
  void inAnEmptyDatabaseTheOwnMigrationRunsAndAfterMigrateFindsTheTables(
      String vendor, boolean baselineOnMigrate) throws IOException {
    Files.writeString(migrations.resolve("afterMigrate.sql"), READ_TABLES);
    DataSource database = createDatabase(vendor);

    configure(database, TABLES + vendor).baselineOnMigrate(baselineOnMigrate).load().migrate();

    assertTablesAndOwnHistory(database);
  }

  @Test
  void theFolderInWhichSpringModulithLooksHasTheTables() {
    DataSource database = createDatabase("postgresql");

    migrate(database, TABLES + "postgresql/__root");

    assertTablesAndOwnHistory(database);
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void replicasThatStartTogetherDoNotCollide(String vendor) throws Exception {
    DataSource database = createDatabase(vendor);
    migrateWithoutBowline(database);
    int replicas = 4;
    CyclicBarrier together = new CyclicBarrier(replicas);
    Callable<Boolean> start =
        () -> {
          Flyway flyway = configure(database, TABLES + vendor).load();
          together.await();
          return flyway.migrate().success;
        };

    try (var threads = Executors.newCachedThreadPool()) {
      for (Future<Boolean> started : threads.invokeAll(Collections.nCopies(replicas, start))) {
        assertTrue(started.get());
      }
    }
    assertTablesAndOwnHistory(database);
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void anOrdinaryStartWaitsForNoHandlerAndLogsNoExistingTable(String vendor, CapturedOutput log)
      throws SQLException {
    DataSource database = createDatabase(vendor);
    migrate(database, TABLES + vendor);

    try (var _ = beginWriting(database)) {
      migrate(database, TABLES + vendor);
    }

    assertTrue(log.getAll().contains("beforeMigrate - bowline"), log::getAll);
    assertFalse(log.getAll().contains("already exists"), log::getAll);
  }

  @ParameterizedTest
  @CsvSource({"tables, postgresql", "tables, mariadb", "flyway, postgresql", "flyway, mariadb"})
  void aStartThatMissesItsLockFailsWithTheCauseAndTheNextOnesWork(String folder, String vendor)
      throws SQLException {
    DataSource database = createDatabase(vendor);
    JdbcTemplate sql = new JdbcTemplate(database);
    migrate(database, TABLES + vendor);
    sql.execute(
        "alter table bowline_inbox drop column source, drop column appended_at, drop column"
            + " written_by");
    Flyway upgrade =
        configure(database, "classpath:bowline/%s/%s".formatted(folder, vendor))
            .placeholderReplacement(false)
            .load();

    try (var _ = beginWriting(database)) {
      String error = assertThrows(FlywayException.class, upgrade::migrate).toString();
      assertTrue(error.toLowerCase(Locale.ROOT).matches("(?s).*lock (wait )?timeout.*"), error);
    }

    migrateWithoutBowline(database);
    upgrade.migrate();
    assertEquals(List.of(), sql.queryForList(READ_TABLES));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tables", "flyway"})
  void aVacuumInTheWayPostponesItsSettingsToTheNextStart(String folder) throws SQLException {
    DataSource database = createDatabase("postgresql");
    JdbcTemplate sql = new JdbcTemplate(database);
    String location = "classpath:bowline/%s/postgresql".formatted(folder);
    String tuned =
        "select relname from pg_class where concat(reloptions) like '%vacuum%' order by 1";
    migrate(database, location);
    sql.execute(
        "alter table bowline_outbox reset (autovacuum_vacuum_scale_factor,"
            + " autovacuum_vacuum_threshold)");

    try (Connection vacuum = database.getConnection();
        Statement statement = vacuum.createStatement()) {
      vacuum.setAutoCommit(false);
      statement.execute("lock table bowline_outbox in share update exclusive mode");
      migrate(database, location);
    }
    assertEquals(List.of("bowline_outbox_scheduled"), sql.queryForList(tuned, String.class));

    migrate(database, location);
    assertEquals(
        List.of("bowline_outbox", "bowline_outbox_scheduled"),
        sql.queryForList(tuned, String.class));
  }

  @Test
  void aLoginThatMayNotCreateTablesFailsWithTheCauseAndWorksAfterTheGrant() {
    String address = Databases.create("postgresql");
    DataSource owner = new DriverManagerDataSource(address);
    JdbcTemplate sql = new JdbcTemplate(owner);
    migrateWithoutBowline(owner);
    String role = sql.queryForObject("select current_database()", String.class);
    sql.execute(
        "create role %1$s; revoke create on schema public from public; grant all on flyway_schema_history to %1$s"
            .formatted(role));
    DriverManagerDataSource limited =
        new DriverManagerDataSource(address + "&options=-c%20role=" + role);
    Flyway start = configure(limited, TABLES + "postgresql").load();

    String error = assertThrows(FlywayException.class, start::migrate).toString();
    assertTrue(error.contains("permission denied for schema public"), error);

    sql.execute("grant create on schema public to " + role);
    start.migrate();
    assertTablesAndOwnHistory(owner);
  }
}
