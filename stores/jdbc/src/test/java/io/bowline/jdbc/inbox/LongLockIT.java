// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** PostgreSQL does not notice a closed connection while its session waits for a lock. */
final class LongLockIT {
  private static String query(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  @Test
  void aCallThatGivesUpLeavesNoSessionBehind() throws Exception {
    InboxFixture fixture = new InboxFixture(TestDatabases.POSTGRESQL.empty());
    fixture.sql("create table migrated (n int)");
    try (Connection migration = fixture.database.getConnection();
        Statement lock = migration.createStatement();
        JdbcInbox inbox =
            JdbcInbox.in(fixture.database, "billing").timeout(Duration.ofSeconds(5)).open()) {
      migration.setAutoCommit(false);
      lock.execute("lock table migrated");

      assertThrows(
          SQLException.class,
          () ->
              inbox
                  .handler(
                      (message, connection) -> query(connection, "select count(*) from migrated"))
                  .handle(fixture.message("m1")));

      String waiting =
          "select count(*) from pg_locks where not granted and relation = 'migrated'::regclass";
      Patience.until(
          "no session waits", TestDatabases.holds(() -> query(migration, waiting).equals("0")));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, 31s, ''",
    "0, 31s, &prepareThreshold=-1",
    "2min, 2min, ''",
    "3s, 3s, ''",
  })
  void theLimitEndsWithTheTransactionAndYieldsToTheUsers(String own, String used, String options)
      throws Exception {
    UrlDataSource database = (UrlDataSource) TestDatabases.POSTGRESQL.empty();
    InboxFixture fixture = new InboxFixture(database);
    List<String> seen = new ArrayList<>();
    try (Connection session = new UrlDataSource(database.url() + options).getConnection();
        JdbcInbox inbox =
            JdbcInbox.in(new SingleConnectionDataSource(session, true), "billing")
                .purgeByHand()
                .open()) {
      query(session, "select set_config('lock_timeout', '" + own + "', false)");

      inbox
          .handler((message, connection) -> seen.add(query(connection, "show lock_timeout")))
          .handle(fixture.message("m1"));

      seen.add(query(session, "show lock_timeout"));
    }
    assertEquals(List.of(used, own), seen);
  }
}
