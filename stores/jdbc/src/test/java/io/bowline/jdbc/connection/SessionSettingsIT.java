// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.attempt.AttemptKey;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Stores neither change the settings of a session nor depend on them. */
final class SessionSettingsIT {
  private static final Duration HOUR = Duration.ofHours(1);

  private final String name = "session-" + UUID.randomUUID();

  @Test
  void settingsThatThePoolHasNotCommittedStay() throws Exception {
    DataSource own = TestDatabases.POSTGRESQL.empty();
    JdbcSchema.of(own).create();
    String schema = new JdbcTemplate(own).queryForObject("select current_schema()", String.class);
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(Servers.postgres().address());
      pool.setMaximumPoolSize(1);
      pool.setAutoCommit(false);
      pool.setSchema(schema);
      pool.setConnectionInitSql("set time zone 'Asia/Tokyo'");

      assertFalse(JdbcSchema.of(pool).ddl().isEmpty());
      new AllStores(pool).useAll();

      String question = "select current_schema() || ' ' || current_setting('timezone')";
      assertEquals(
          schema + " Asia/Tokyo", new JdbcTemplate(pool).queryForObject(question, String.class));
    }
  }

  /** These change what the driver sends ahead of a statement, or how it splits several. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "autosave=always",
        "autosave=conservative&cleanupSavepoints=true",
        "prepareThreshold=-1",
        "preferQueryMode=simple",
        "reWriteBatchedInserts=true"
      })
  void aHandlerHasItsLevelAndLimitWithEachModeOfTheDriver(String mode) throws Exception {
    InboxFixture fixture = new InboxFixture(TestDatabases.POSTGRESQL.pooled());
    String question =
        "select current_setting('transaction_isolation') ="
            + " current_setting('default_transaction_isolation') and"
            + " current_setting('idle_in_transaction_session_timeout') = '30s'";
    List<Boolean> seen = new ArrayList<>();
    for (String level : List.of("", "&options=-c%20default_transaction_isolation%3Dserializable")) {
      try (HikariDataSource pool =
              TestDatabases.pool(Servers.postgres().address() + "&" + mode + level, 1);
          JdbcInbox inbox = JdbcInbox.in(pool, name + level).purgeByHand().open()) {
        var handler =
            inbox.handler(
                (_, connection) -> seen.add(TestDatabases.queryBoolean(connection, question)));
        for (int copy = 0; copy < 8; copy++) { // the driver prepares a statement at its fifth use
          handler.handle(fixture.message("m1"));
        }
      }
    }
    assertEquals(List.of(true, true), seen);
  }

  /** These limit which statements can be sent together. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "prepareThreshold=-1",
        "preferQueryMode=simple",
        "defaultRowFetchSize=1",
        "autosave=always&cleanupSavepoints=true"
      })
  void allStoresWorkWithAModeOfTheDriver(String mode) throws Exception {
    DataSource own = TestDatabases.POSTGRESQL.empty();
    JdbcSchema.of(own).create();
    String schema = new JdbcTemplate(own).queryForObject("select current_schema()", String.class);
    String address = Servers.postgres().address() + "&" + mode + "&currentSchema=" + schema;
    try (HikariDataSource pool = TestDatabases.pool(address, 2)) {
      new AllStores(pool).useAll();
    }
  }

  /** The commit also ends the savepoints that the driver makes. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "autosave=never",
        "autosave=always&cleanupSavepoints=true",
        "autosave=always&cleanupSavepoints=true&preferQueryMode=simple",
        "autosave=conservative&cleanupSavepoints=true"
      })
  void aPollTakesItsCommitAlongAndALaterStatementHasTheSameSettings(String mode) throws Exception {
    String settings =
        "select current_setting('enable_seqscan') || current_setting('transaction_isolation') ||"
            + " current_setting('idle_in_transaction_session_timeout'), txid_current()";
    List<String> seen = new ArrayList<>();
    Set<Long> ids = new HashSet<>();
    Transaction.RowConsumer note =
        row -> {
          seen.add(row.getString(1));
          ids.add(row.getLong(2));
        };
    try (HikariDataSource pool = TestDatabases.pool(Servers.postgres().address() + "&" + mode, 1)) {
      new JdbcTransactionRunner(pool)
          .run(
              "A test",
              t -> {
                t.forceIndexes();
                t.forEachRowWithEarlyCommit(settings, note);
                t.forEachRow(settings, note);
                t.forceIndexes();
                t.forEachRowWithEarlyCommit(settings, note); // it must not commit what came before
                t.forEachRow(settings, note);
                return true;
              });
    }
    assertEquals(2, ids.size(), "transactions");
    assertEquals(1, Set.copyOf(seen).size(), seen::toString);
    assertTrue(seen.getFirst().startsWith("offread committed"), seen::toString);
  }

  @Test
  void anEmptyTransactionLeavesNoLevelToTheNextOne() throws SQLException {
    InboxFixture other = new InboxFixture(TestDatabases.MARIADB.pooled());
    String count = "select count(*) from bowline_attempt where group_name = ?";
    try (HikariDataSource pool = TestDatabases.pool(Servers.mariaDb().address(), 1)) {
      JdbcAttemptStore.in(pool).clear(List.of());
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);
        Transaction application = new Transaction(connection, Dialects.MYSQL);
        assertEquals(0, application.queryLong(count, name));
        JdbcAttemptStore.in(other.database).begin(List.of(new AttemptKey("orders", name, "m1")));
        assertEquals(0, application.queryLong(count, name), "its reads are repeatable");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void sessionsInDifferentTimeZonesAgreeOnAllTimes(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    try (HikariDataSource west = inZone(kind, database, "-11:00");
        HikariDataSource east = inZone(kind, database, "+12:00")) {
      for (DataSource zone : List.of(west, east)) {
        AllStores stores = new AllStores(zone);
        stores.useAll();
        stores.fence(1);
      }
      Map.of(
              "bowline_attempt",
              "touched_at",
              "bowline_fence",
              "touched_at",
              "bowline_gap_chain",
              "saved_at",
              "bowline_key_sequence",
              "drawn_at")
          .forEach((table, column) ->
              assertTrue(largestAge(east, table, column) < HOUR.toMillis(), table));
      assertTrue(JdbcLockLeases.in(west, name).take("user-7", "one", HOUR).isPresent());
      assertTrue(JdbcLockLeases.in(east, name).take("user-7", "other", HOUR).isEmpty());
      assertEquals(0, JdbcAttemptStore.in(east).drop(HOUR));
      assertEquals(2, JdbcAttemptStore.in(west).drop(HOUR.negated()));
    }
  }

  private static long largestAge(DataSource database, String table, String column) {
    return new JdbcTransactionRunner(database)
        .run(
            "A test",
            t ->
                t.queryLong(
                    "select max(abs(%s - %s)) from %s"
                        .formatted(
                            t.dialect().nowMillisSql(), t.dialect().toMillisSql(column), table)));
  }

  private static HikariDataSource inZone(TestDatabases kind, DataSource database, String offset) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(database);
    pool.setMaximumPoolSize(1);
    pool.setConnectionInitSql(
        kind == TestDatabases.MARIADB
            ? "set time_zone = '" + offset + "'"
            : "set time zone interval '" + offset + "' hour to minute");
    return pool;
  }
}
