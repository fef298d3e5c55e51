// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.released.ReleasedTables;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The scripts add columns to a filled inbox of a release before 2.0.0. */
final class InboxColumnsUpgradeIT {
  private static final String INSERT =
      "insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at)"
          + " values (?, ?, 'orders', 'billing', 'm', 1)";

  private static Transaction on(Connection connection) throws SQLException {
    return new Transaction(connection, Dialects.of(connection.getMetaData()));
  }

  private static void runScript(Connection connection) throws SQLException {
    Dialect dialect = Dialects.of(connection.getMetaData());
    for (String sql : JdbcSchema.splitStatements(JdbcSchema.ddl(dialect))) {
      JdbcCalls.execute(connection, sql);
    }
  }

  @ParameterizedTest
  @EnumSource
  void theRowsStay(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    try (Connection connection = database.getConnection()) {
      long before = on(connection).queryLong("select count(*) from bowline_inbox");

      runScript(connection);
      runScript(connection);

      assertTrue(before > 0);
      assertEquals(
          before,
          on(connection)
              .queryLong(
                  "select count(*) from bowline_inbox where source is null and appended_at is null"
                      + " and written_by is null"));
    }
  }

  /** The transaction stays open, so a script without a limit would never end. */
  @ParameterizedTest
  @EnumSource(names = "H2", mode = EnumSource.Mode.EXCLUDE)
  void theScriptGivesUpOnALockedTableAndRunsAgainLater(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    try (Connection open = database.getConnection();
        Connection migration = database.getConnection()) {
      open.setAutoCommit(false);
      on(open).update(INSERT, new byte[16], new byte[16]);

      SQLException refused = assertThrows(SQLException.class, () -> runScript(migration));
      open.commit();
      runScript(migration);

      assertTrue(String.valueOf(refused.getMessage()).contains("timeout"), refused.getMessage());
      assertEquals(0, on(migration).queryLong("select count(written_by) from bowline_inbox"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aConsumerDoesNotStartBeforeTheScriptHasRun(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.unmigrated(kind, ReleasedTables.BEFORE_INBOX_COLUMNS);
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
        JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      var consumer = bowline.consumer("orders", "billing");

      var refusal =
          assertThrows(
              IllegalStateException.class, () -> consumer.start(inbox.handler((_, _) -> {})));
      JdbcSchema.of(database).create();
      consumer.start(inbox.handler((_, _) -> {})).close();

      assertTrue(
          String.valueOf(refusal.getMessage()).contains("bowline/schema-"), refusal.getMessage());
    }
  }
}
