// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A transaction sends the database no more statements than it must. */
final class StatementCountIT {
  @Test
  void settingsOnPostgresqlShareOneStatementAndAllApply() throws SQLException {
    try (Connection connection = TestDatabases.POSTGRESQL.source().getConnection()) {
      JdbcCalls.execute(connection, "set synchronous_commit = off");
      connection.setAutoCommit(false);
      Transaction transaction =
          Transaction.joinManaged(
              connection,
              Dialects.POSTGRESQL,
              List.of(),
              TransactionTimeouts.ofHandler(Duration.ofSeconds(7)));
      transaction.requireDurableCommit();
      List<String> sent = new ArrayList<>();
      transaction.selectWithNextStatement("current_query()", row -> sent.add(row.getString(1)));
      transaction.forceIndexes();
      String settings =
          transaction
              .queryFirst(
                  "select concat_ws(' ', current_setting('idle_in_transaction_session_timeout'),"
                      + " current_setting('synchronous_commit'),"
                      + " current_setting('enable_seqscan'))",
                  row -> row.getString(1))
              .orElseThrow();
      assertEquals("7s on off", settings);
      assertEquals(
          List.of(true), sent.stream().map(query -> query.contains("enable_seqscan")).toList());
    }
  }

  /** MySQL's driver, which the long tier uses, would ask whether the session is read-only. */
  @Test
  void aWriteOnMariaDbOrMysqlIsOneStatement() throws SQLException {
    try (Connection connection = TestDatabases.MARIADB.empty().getConnection()) {
      Transaction transaction = new Transaction(connection, Dialects.of(connection.getMetaData()));
      transaction.update("create table written (id bigint auto_increment primary key, n int)");
      String insert = "insert into written (n) values (?)";
      long before = countStatements(connection);
      long ofCounting = countStatements(connection) - before;
      List<Long> ids = new ArrayList<>();
      transaction.update(insert, 1);
      transaction.executeBatch(insert, List.of(2), List::of);
      transaction.insertBatch(insert, List.of(3), List::of, row -> ids.add(row.getLong(1)));
      assertEquals(3, countStatements(connection) - before - 2 * ofCounting);
      assertEquals(List.of(3L), ids);
    }
  }

  private static long countStatements(Connection connection) throws SQLException {
    return new Transaction(connection, Dialects.of(connection.getMetaData()))
        .queryFirst("show session status like 'Questions'", row -> row.getLong(2))
        .orElseThrow();
  }
}
