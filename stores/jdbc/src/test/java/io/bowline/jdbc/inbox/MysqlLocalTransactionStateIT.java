// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * With {@code useLocalTransactionState}, MySQL's driver omits a commit or a rollback if it believes
 * that no transaction is open.
 */
final class MysqlLocalTransactionStateIT {
  private final String address =
      TestDatabases.MARIADB
              .server()
              .address()
              .replace("jdbc:mariadb:", "jdbc:mysql:")
              .replace("sslMode=disable", "sslMode=DISABLED")
          + "&useLocalSessionState=true";

  @Test
  void aFailedHandlerIsRolledBack() throws SQLException {
    InboxFixture beans =
        new InboxFixture(new UrlDataSource(address + "&useLocalTransactionState=true"));
    try (JdbcInbox inbox = JdbcInbox.in(beans.database, "billing").open()) {
      Handler failing =
          inbox.handler((message, connection) -> {
            beans.deduct(message, connection);
            throw new IllegalStateException("the handler fails");
          });

      assertThrows(IllegalStateException.class, () -> failing.handle(beans.message("m-1")));

      assertEquals(0, beans.effects("m-1"));
      assertEquals(0, beans.remembered());
    }
  }

  @ParameterizedTest
  @CsvSource({"true,1", "YES,1", "false,0"})
  void aTransactionWithoutATableLeavesItsLevelToNoOther(String setting, int explicitStarts)
      throws SQLException {
    InboxFixture other = new InboxFixture(new UrlDataSource(address));
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(address);
    config.setMaximumPoolSize(1);
    config.addDataSourceProperty("useLocalTransactionState", setting);
    try (HikariDataSource pool = new HikariDataSource(config)) {
      new JdbcTransactionRunner(pool).run("Asking for the time", Transaction::queryNowMillis);

      try (Connection next = pool.getConnection()) {
        next.setAutoCommit(false);
        String count = "select count(*) from " + other.table;
        Optional<String> before = JdbcCalls.queryText(next, count);
        other.sql("insert into " + other.table + " values ('user-9', 0)");
        assertEquals(before, JdbcCalls.queryText(next, count), "the read is repeatable");
        assertEquals(explicitStarts, countExplicitStarts(next), "each costs a round trip");
      }
    }
  }

  private static int countExplicitStarts(Connection session) throws SQLException {
    try (Statement statement = session.createStatement();
        ResultSet row = statement.executeQuery("show session status like 'Com_begin'")) {
      assertTrue(row.next());
      return row.getInt(2);
    }
  }
}
