// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.SchemaCreationIT;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.released.ReleasedTables;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.Scope;
import liquibase.changelog.FastCheckService;
import liquibase.database.jvm.JdbcConnection;
import liquibase.exception.LiquibaseException;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** The changelog in the jar. */
final class LiquibaseIT {
  /** Liquibase would report its use to its makers. */
  @BeforeAll
  static void stayOffline() {
    System.setProperty("liquibase.analytics.enabled", "false");
  }

  @ParameterizedTest
  @EnumSource
  void itCreatesTheTablesOfAllStores(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    migrate(kind, database);

    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(database);
      pool.setMaximumPoolSize(2);
      new AllStores(pool).useAll();
    }
  }

  @ParameterizedTest
  @EnumSource
  void itAddsTheNewColumnsToAFilledInbox(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    JdbcTemplate sql = new JdbcTemplate(database);
    int rows = sql.queryForList("select message_id from bowline_inbox").size();

    migrate(kind, database);

    assertTrue(rows > 0);
    assertEquals(
        rows,
        sql.queryForList("select message_id from bowline_inbox where written_by is null").size());
  }

  @ParameterizedTest
  @EnumSource
  void aRollbackPassesItAndKeepsItsTablesAndMessages(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    try (Liquibase liquibase = open(database.getConnection())) {
      liquibase.tag("before");
    }
    migrate(kind, database);
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    outbox.inTransaction(connection -> outbox.append(connection, Message.to("orders")));

    try (Liquibase liquibase = open(database.getConnection())) {
      liquibase.rollback("before", "");
    }
    assertEquals(List.of(), executionsOfChangeSets(database));
    assertEquals(1, outbox.pending().rows());
  }

  /** The transaction stays open, so a statement that needed its tables would never succeed. */
  @ParameterizedTest
  @EnumSource
  void changedScriptsRunAgainBesideAnOpenTransaction(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    migrate(kind, database);
    try (Connection open = database.getConnection()) {
      JdbcCalls.execute(open, "update DATABASECHANGELOG set MD5SUM = '9:" + "0".repeat(32) + "'");
      SchemaCreationIT.writeToEachTable(database, open, Dialects.of(open.getMetaData()));
      assertTimeoutPreemptively(Patience.limit(), () -> migrate(kind, database));
      open.commit();
    }
    assertEquals(Set.of("RERAN"), Set.copyOf(executionsOfChangeSets(database)));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void aStartThatMissesItsLockFailsWithTheCauseAndTheNextOnesWork(TestDatabases kind)
      throws Exception {
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    try (Connection handler = database.getConnection()) {
      handler.setAutoCommit(false);
      JdbcCalls.execute(handler, "delete from bowline_inbox");
      String error =
          assertThrows(LiquibaseException.class, () -> migrate(kind, database)).toString();
      assertTrue(error.matches("(?is).*lock (wait )?timeout.*"), error);
      handler.rollback();
    }

    assertNextStartWorks(kind, database);
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void aLoginThatMayNotCreateTablesFailsWithTheCauseAndWorksAfterTheGrant(TestDatabases kind)
      throws Exception {
    UrlDataSource database = (UrlDataSource) kind.empty();
    try (Liquibase liquibase = open(database.getConnection())) {
      liquibase.tag("the service's own history");
    }
    JdbcTemplate owner = new JdbcTemplate(database);
    boolean postgresql = kind == TestDatabases.POSTGRESQL;
    String user = "u" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    String schema =
        owner.queryForObject(
            postgresql ? "select current_schema()" : "select database()", String.class);
    String grant = postgresql ? "grant %s on schema %s to %s" : "grant %s on %s.* to %s";
    owner.execute("create user " + user);
    owner.execute(grant.formatted(postgresql ? "usage" : "select", schema, user));
    owner.execute("grant all on DATABASECHANGELOG to " + user);
    owner.execute("grant all on DATABASECHANGELOGLOCK to " + user);
    DataSource limited = new UrlDataSource(database.url().replaceAll("user=[^&]*", "user=" + user));

    String error = assertThrows(LiquibaseException.class, () -> migrate(kind, limited)).toString();
    assertTrue(
        error.matches("(?s).*(permission denied for schema|CREATE command denied).*"), error);

    owner.execute(grant.formatted("all", schema, user));
    assertNextStartWorks(kind, limited);
  }

  private static void assertNextStartWorks(TestDatabases kind, DataSource database)
      throws Exception {
    JdbcTemplate sql = new JdbcTemplate(database);
    assertEquals(List.of(), sql.queryForList("select ID from DATABASECHANGELOGLOCK where LOCKED"));
    migrate(kind, database);
    assertEquals(
        List.of(), sql.queryForList("select 1 from bowline_inbox where written_by is not null"));
  }

  @Test
  void aVacuumInTheWayPostponesItsSettingsToTheNextStart() throws Exception {
    TestDatabases kind = TestDatabases.POSTGRESQL;
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    try (Connection vacuum = VacuumSettingsIT.lockAsVacuum(database)) {
      migrate(kind, database);
      vacuum.rollback();
    }
    assertEquals("", VacuumSettingsIT.readSettings(database, "bowline_outbox"));

    migrate(kind, database);

    assertEquals(
        VacuumSettingsIT.OF_OUTBOX, VacuumSettingsIT.readSettings(database, "bowline_outbox"));
  }

  private static List<String> executionsOfChangeSets(DataSource database) {
    return new JdbcTemplate(database)
        .queryForList("select EXECTYPE from DATABASECHANGELOG where AUTHOR = 'bowline'").stream()
            .map(row -> String.valueOf(row.get("EXECTYPE")))
            .toList();
  }

  private static void migrate(TestDatabases kind, DataSource database) throws Exception {
    Connection connection = database.getConnection();
    if (kind == TestDatabases.MARIADB) { // the stores would refuse such tables
      JdbcCalls.execute(connection, "set default_storage_engine = MyISAM");
    }
    try (Liquibase liquibase = open(connection)) {
      liquibase.update();
    }
  }

  /** Forgets first what Liquibase has cached of an earlier run in this process. */
  private static Liquibase open(Connection connection) throws LiquibaseException {
    Scope.getCurrentScope().getSingleton(FastCheckService.class).clearCache();
    return new Liquibase(
        "bowline/liquibase.xml", new ClassLoaderResourceAccessor(), new JdbcConnection(connection));
  }
}
