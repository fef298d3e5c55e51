// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.SchemaCreationIT;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.released.ReleasedTables;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.util.List;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.Scope;
import liquibase.changelog.FastCheckService;
import liquibase.database.jvm.JdbcConnection;
import liquibase.exception.LiquibaseException;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.junit.jupiter.api.BeforeAll;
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
    assertEquals(List.of("RERAN"), executionsOfChangeSets(database));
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
