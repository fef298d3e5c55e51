// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A handler whose statement waits for a lock, or is slow, for longer than it may. */
final class LongLockIT {
  private static String query(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static JdbcInbox openImpatientInbox(DataSource database) {
    return JdbcInbox.in(database, "billing").timeout(Duration.ofSeconds(7)).purgeByHand().open();
  }

  /** A lock timeout postpones without a limit, which the text for other conflicts would name. */
  private static void assertPostponedForLock(Handler handler, Received message) {
    Postponed postponed = assertThrows(Postponed.class, () -> handler.handle(message));
    assertTrue(postponed.toString().contains("waits for a lock"), postponed::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, lock table stock, select 1",
    "POSTGRESQL, lock table stock, set lock_timeout = '20ms'",
    "POSTGRESQL, update stock set n = 2, set statement_timeout = '500ms'",
    "MARIADB, lock tables stock write, select 1",
    "MARIADB, update stock set n = 2, select 1",
  })
  void aWaitForALockPostponesTheMessage(TestDatabases kind, String lock, String usersSetting)
      throws Exception {
    InboxFixture fixture = new InboxFixture(kind.empty());
    fixture.sql("create table stock (n int)");
    fixture.sql("insert into stock values (0)");
    try (Connection session = fixture.database.getConnection();
        JdbcInbox inbox = openImpatientInbox(new SingleConnectionDataSource(session, true))) {
      execute(session, usersSetting);
      Handler handler =
          inbox.handler((_, connection) -> execute(connection, "update stock set n = n + 1"));
      try (Connection migration = fixture.database.getConnection()) {
        migration.setAutoCommit(false);
        execute(migration, lock);

        assertPostponedForLock(handler, fixture.message("m1"));
      }

      Patience.until("it is handled", TestDatabases.holds(() -> isHandled(handler, fixture)));
    }
    assertEquals(1, fixture.count("select n from stock"));
  }

  private static boolean isHandled(Handler handler, InboxFixture fixture) throws Exception {
    try {
      handler.handle(fixture.message("m1"));
      return true;
    } catch (Postponed _) {
      return false;
    }
  }

  /** PostgreSQL does not notice a closed connection while a statement runs. */
  @Test
  void aSlowStatementFailsAndLeavesNoSessionBehind() throws Exception {
    InboxFixture fixture = new InboxFixture(TestDatabases.POSTGRESQL.empty());
    String slow = "select pg_sleep(600) as " + fixture.table;
    try (JdbcInbox inbox = openImpatientInbox(fixture.database)) {
      Handler handler = inbox.handler((_, connection) -> execute(connection, slow));

      assertThrows(SQLException.class, () -> handler.handle(fixture.message("m1")));
    }

    String running =
        "select count(*) from pg_stat_activity where state = 'active' and query = '" + slow + "'";
    Patience.until("no session runs it", TestDatabases.holds(() -> fixture.count(running) == 0));
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, 12s 31s, ''",
    "0, 0, 12s 31s, &prepareThreshold=-1",
    "2min, 1d, 12s 31s, ''",
    "3s, 20s, 3s 20s, ''",
    "0, 10s, 4s 10s, ''",
  })
  void theLimitsEndWithTheTransactionAndYieldToShorterOnes(
      String lockTimeout, String statementTimeout, String used, String options) throws Exception {
    UrlDataSource database = (UrlDataSource) TestDatabases.POSTGRESQL.empty();
    assertLimits(
        new InboxFixture(database),
        new UrlDataSource(database.url() + options),
        "set lock_timeout = '%s'; set statement_timeout = '%s'"
            .formatted(lockTimeout, statementTimeout),
        "select current_setting('lock_timeout') || ' ' || current_setting('statement_timeout')",
        List.of(used, lockTimeout + " " + statementTimeout));
  }

  @ParameterizedTest
  @CsvSource({"50, 86400, 12 12", "3, 4, 3 4"})
  void theLimitsOfMariaDbAreRestoredAndYieldToShorterOnes(int forRows, int forTables, String used)
      throws Exception {
    DataSource database = TestDatabases.MARIADB.empty();
    assertLimits(
        new InboxFixture(database),
        database,
        "set innodb_lock_wait_timeout = %d, lock_wait_timeout = %d".formatted(forRows, forTables),
        "select concat(@@innodb_lock_wait_timeout, ' ', @@lock_wait_timeout)",
        List.of(used, forRows + " " + forTables));
  }

  private static void assertLimits(
      InboxFixture fixture,
      DataSource database,
      String setLimits,
      String selectLimits,
      List<String> inHandlerAndAfterwards)
      throws Exception {
    List<String> seen = new ArrayList<>();
    try (Connection session = database.getConnection();
        JdbcInbox inbox =
            JdbcInbox.in(new SingleConnectionDataSource(session, true), "billing")
                .purgeByHand()
                .open()) {
      execute(session, setLimits);

      inbox
          .handler((_, connection) -> seen.add(query(connection, selectLimits)))
          .handle(fixture.message("m1"));

      seen.add(query(session, selectLimits));
    }
    assertEquals(inHandlerAndAfterwards, seen);
  }
}
