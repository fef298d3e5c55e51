// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** On PostgreSQL, the tables that are polled need more frequent vacuums than the default. */
final class VacuumSettingsIT {
  static final String OF_OUTBOX =
      "autovacuum_vacuum_scale_factor=0.01, autovacuum_vacuum_threshold=1000";
  private static final String OF_SCHEDULED =
      "autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=5000, vacuum_index_cleanup=on";
  private static final String OUTBOX = "bowline_outbox";
  private static final String SCHEDULED = "bowline_outbox_scheduled";

  private final UrlDataSource database = (UrlDataSource) TestDatabases.POSTGRESQL.empty();
  private final JdbcTemplate sql = new JdbcTemplate(database);
  private final JdbcSchema schema = JdbcSchema.of(database);

  VacuumSettingsIT() throws SQLException {
    schema.create();
  }

  static String readSettings(DataSource database, String table) {
    String query =
        "select concat(array_to_string(reloptions, ', ')) from pg_class where oid = to_regclass(?)";
    return String.valueOf(new JdbcTemplate(database).queryForObject(query, String.class, table));
  }

  /** Returns a connection that locks the outbox like a vacuum that cannot be cancelled. */
  static Connection lockAsVacuum(DataSource database) throws SQLException {
    Connection vacuum = database.getConnection();
    vacuum.setAutoCommit(false);
    JdbcCalls.execute(vacuum, "lock table bowline_outbox in share update exclusive mode");
    return vacuum;
  }

  private void removeSettings(String table) {
    sql.execute(
        "alter table "
            + table
            + " reset (autovacuum_vacuum_scale_factor, autovacuum_vacuum_threshold,"
            + " vacuum_index_cleanup)");
  }

  @Test
  void newTablesHaveThem() {
    assertEquals(OF_OUTBOX, readSettings(database, OUTBOX));
    assertEquals(OF_SCHEDULED, readSettings(database, SCHEDULED));
  }

  @Test
  void aTableThatIsNotUsedNeedNotExist() {
    sql.execute("drop table " + OUTBOX + ", " + SCHEDULED);

    schema.only("outbox").create();

    assertEquals(OF_OUTBOX, readSettings(database, OUTBOX));
  }

  @Test
  void aSettingOfTheTeamStays() {
    removeSettings(OUTBOX);
    sql.execute("alter table bowline_outbox set (autovacuum_vacuum_threshold = 77)");

    schema.create();

    assertEquals("autovacuum_vacuum_threshold=77", readSettings(database, OUTBOX));
  }

  @Test
  void anOrdinaryStartLocksNoTable() throws SQLException {
    try (Connection start = database.getConnection()) {
      start.setAutoCommit(false);
      JdbcCalls.execute(start, schema.ddl());

      String locks =
          "select count(*) from pg_locks where relation in (to_regclass(?), to_regclass(?))";
      assertEquals(0, sql.queryForObject(locks, Integer.class, OUTBOX, SCHEDULED));
    }
  }

  @Test
  void aVacuumInTheWayPostponesThemToTheNextStart() throws SQLException {
    removeSettings(OUTBOX);
    try (Connection vacuum = lockAsVacuum(database)) {
      schema.create();
      vacuum.rollback();
    }
    assertEquals("", readSettings(database, OUTBOX));

    schema.create();

    assertEquals(OF_OUTBOX, readSettings(database, OUTBOX));
  }

  @Test
  void aLoginThatDoesNotOwnTheTablesStillStarts() {
    removeSettings(OUTBOX);
    String user = "u" + UUID.randomUUID().toString().replace("-", "");
    sql.execute(
        "create user %1$s; grant all on schema %2$s to %1$s"
            .formatted(user, sql.queryForObject("select current_schema()", String.class)));

    JdbcSchema.of(new UrlDataSource(database.url().replaceAll("user=[^&]*", "user=" + user)))
        .create();

    assertEquals("", readSettings(database, OUTBOX));
  }

  @Test
  void aStoreNamesThemForALargeTableThatTheScriptHasNotReached() {
    String advice =
        "Run: alter table %s set (%s)".formatted(SCHEDULED, OF_SCHEDULED.replace("=", " = "));
    String setRows = "update pg_class set reltuples = ? where oid = to_regclass(?)";
    Runnable start = () -> JdbcOutbox.in(database, "shop").scheduling().overdue();
    try (Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      sql.update(setRows, 1_000_000, SCHEDULED);
      start.run();
      removeSettings(SCHEDULED);
      sql.update(setRows, 10, SCHEDULED);
      start.run();
      assertEquals(0, warnings.count(advice));
      sql.update(setRows, 1_000_000, SCHEDULED);
      start.run();
      assertEquals(1, warnings.count(advice));
    }
  }
}
