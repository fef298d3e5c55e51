// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.tables.UnservedTables;
import io.bowline.message.Message;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPgBouncer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Appends that record their table, as all of the Spring starter do. */
final class WatchedAppendsIT {
  private static final Message UNKEYED = Message.to("orders").text("an order");
  private static final Message KEYED = UNKEYED.key("anna");

  /** PostgreSQL's driver prepares a statement on the server from its fifth use on. */
  private static final int ROUNDS = 7;

  private final String name = "watched_" + UUID.randomUUID().toString().substring(0, 8);

  private UnservedTables assertAppendsWithoutAlarm(DataSource database) throws SQLException {
    JdbcOutbox outbox = JdbcOutbox.in(database, name).keySequences(name);
    UnservedTables tables = outbox.watchTables();
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      for (int round = 0; round < ROUNDS; round++) {
        outbox.append(connection, KEYED);
        outbox.append(connection, UNKEYED);
        outbox.append(connection, List.of(KEYED, KEYED));
        outbox.append(connection, List.of(UNKEYED, UNKEYED));
        connection.commit();
      }
    }
    // The age of these rows must not depend on the speed of the machine.
    assertEquals(6 * ROUNDS, shiftAppendTimes(database, 3_600_000));
    tables.checkAndLogMissingRelays();
    assertEquals(List.of(), tables.missingRelayWarnings());
    return tables;
  }

  private int shiftAppendTimes(DataSource database, long millis) throws SQLException {
    return update(
        database,
        "update bowline_outbox set appended_at = appended_at + (%d) where outbox = '%s'"
            .formatted(millis, name));
  }

  private static int update(DataSource database, String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      return statement.executeUpdate(sql);
    }
  }

  private void assertAppendsWithoutAlarm(TestDatabases kind, String address) throws SQLException {
    JdbcSchema.of(kind.source()).create();
    try (HikariDataSource pool = TestDatabases.pool(address, 2)) {
      assertAppendsWithoutAlarm(pool);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "preferQueryMode=simple",
        "prepareThreshold=-1",
        "prepareThreshold=0",
        "autosave=always",
        "defaultRowFetchSize=1",
        "reWriteBatchedInserts=true"
      })
  void theyWorkInEachModeOfTheDriver(String option) throws SQLException {
    assertAppendsWithoutAlarm(
        TestDatabases.POSTGRESQL, TestDatabases.POSTGRESQL.server().address() + "&" + option);
  }

  @Test
  void theyWorkBehindPgBouncer() throws SQLException {
    try (BrokerServer bouncer = LocalPgBouncer.startNew(TestDatabases.POSTGRESQL.server())) {
      assertAppendsWithoutAlarm(TestDatabases.POSTGRESQL, bouncer.address());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void theyWorkBehindDruidsWall(TestDatabases kind) throws SQLException {
    JdbcSchema.of(kind.source()).create();
    try (DruidDataSource pool = kind.behindWall(kind.documentedWall())) {
      UnservedTables tables = assertAppendsWithoutAlarm(pool);

      shiftAppendTimes(pool, -7_200_000);
      tables.checkAndLogMissingRelays();
      assertEquals(
          1, tables.missingRelayWarnings().size(), "the background check passes the wall too");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void theyNeedOnlyTheRightsToAppend(TestDatabases kind) throws SQLException {
    JdbcSchema.of(kind.source()).create();
    update(kind.source(), "create user " + name);
    for (String table : List.of("bowline_outbox", "bowline_key_sequence")) {
      update(kind.source(), "grant select, insert, update on " + table + " to " + name);
    }
    assertAppendsWithoutAlarm(
        kind, kind.server().address().replaceFirst("user=\\w+", "user=" + name));
  }

  @Test
  void theReportOfTheOnlyTableDoesNotBlameRouting() throws SQLException {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    UnservedTables tables = assertAppendsWithoutAlarm(database);

    shiftAppendTimes(database, -7_200_000);
    tables.checkAndLogMissingRelays();

    String report = tables.missingRelayWarnings().toString();
    assertTrue(report.contains("no relay"), report);
    assertFalse(report.contains("BowlineDatabases"), report);
  }

  /** Unlike MariaDB's driver, that of MySQL does not notice the statement. */
  @Test
  void aSingleAppendAfterUseIsReported() throws SQLException {
    DataSource tenant = TestDatabases.MARIADB.empty();
    JdbcSchema.of(tenant).create();
    JdbcSchema.of(TestDatabases.MARIADB.source()).create();
    String withMysqlDriver =
        TestDatabases.MARIADB
            .server()
            .address()
            .replace("jdbc:mariadb:", "jdbc:mysql:")
            .replace("sslMode=disable", "sslMode=DISABLED");
    DataSource usual = new UrlDataSource(withMysqlDriver);
    JdbcOutbox outbox = JdbcOutbox.in(usual, name);
    UnservedTables tables = outbox.watchTables();
    try (Connection ofTenant = tenant.getConnection();
        Connection connection = usual.getConnection();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      outbox.append(connection, UNKEYED);
      connection.commit();
      tables.checkAndLogMissingRelays();

      statement.execute("use " + ofTenant.getCatalog());
      outbox.append(connection, UNKEYED);
      connection.commit();
      tables.checkAndLogMissingRelays();

      String report = tables.missingRelayWarnings().toString();
      assertTrue(report.contains(ofTenant.getCatalog()), report);
    }
  }
}
