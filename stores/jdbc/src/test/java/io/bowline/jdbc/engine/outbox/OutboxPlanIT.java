// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static io.bowline.jdbc.engine.outbox.OutboxRows.withFirstRowOfLaneSubquery;
import static io.bowline.jdbc.engine.outbox.OutboxRows.withOutboxConditionAndLimit;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** How databases read an outbox with many messages: by its index, and not by looking at all. */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class OutboxPlanIT {
  private static final int ROWS = 20_000;
  private static final int AT_ONCE = 1_000;

  private final TestDatabases kind;
  private final DataSource database;
  private final String name = "plan-" + UUID.randomUUID();

  OutboxPlanIT(TestDatabases kind) throws Exception {
    this.kind = kind;
    database = kind.empty(); // plans depend on the rows that other tests leave
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, name);
    outbox.beat("relay", Duration.ofMinutes(1));
    for (int from = 0; from < ROWS; from += AT_ONCE) {
      List<Message> some = new ArrayList<>();
      for (int i = from; i < from + AT_ONCE; i++) {
        some.add(Message.to("beans").key("k" + i).text("bean " + i));
      }
      outbox.inTransaction(connection -> outbox.append(connection, some));
    }
    analyze("bowline_outbox");
  }

  private String run(String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      return statement.execute(sql) ? said(statement) : "";
    }
  }

  private static String said(Statement statement) throws SQLException {
    StringBuilder said = new StringBuilder();
    try (ResultSet row = statement.getResultSet()) {
      while (row.next()) {
        for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
          said.append(row.getString(i)).append(' ');
        }
        said.append('\n');
      }
    }
    return said.toString().toLowerCase(Locale.ROOT);
  }

  private String plan(String sql, String... values) throws SQLException {
    String filled = sql;
    for (String value : values) {
      filled = filled.replaceFirst("\\?", value);
    }
    return run("explain " + filled);
  }

  private void assertByIndex(String plan) {
    assertTrue(plan.contains("bowline_outbox_next"), () -> kind + ":\n" + plan);
    assertFalse(plan.matches("(?s).*(bowline_outbox_pkey|filesort).*"), () -> kind + ":\n" + plan);
    assertFalse(plan.contains("seq scan on bowline_outbox "), () -> kind + ":\n" + plan);
  }

  @Test
  void dueMessagesAreFoundByTheirIndexWithoutSorting() throws SQLException {
    run(
        "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic,"
            + " key_name, message_id, message_size, message, due_at, scheduled_at) select line_key,"
            + " outbox, lane, line_key, topic, key_name, message_id, 1, message, id, 0 from"
            + " bowline_outbox"
            + " where outbox = '%s'".formatted(name));
    analyze("bowline_outbox_scheduled");
    String outbox = "'" + name + "'";
    for (String plan :
        List.of(
            plan(ScheduledMessageRows.SELECT_EARLIEST_DUE.formatted("0") + " limit 1", outbox),
            plan(
                DueMessageMover.SELECT_DUE_AFTER + " limit 500",
                outbox,
                "999999999999",
                "-1",
                "-1",
                "0"))) {
      assertTrue(plan.contains("bowline_outbox_scheduled_due"), () -> kind + ":\n" + plan);
      assertFalse(plan.contains("sort"), () -> kind + ":\n" + plan);
    }
  }

  @Test
  void aLaneIsReadAndLookedIntoByItsIndex() throws SQLException {
    assertFirstRowsAreFoundByIndex();
    assertByIndex(
        plan(OutboxLaneReader.SUM_IDS, "'" + name + "'", "7", Long.toString(Long.MAX_VALUE)));
  }

  @Test
  void statisticsOfOneFullLaneAndOfAnotherOutboxChangeNoPlan() throws SQLException {
    run("update bowline_outbox set lane = 7, line_key = 'k' where id > 3");
    analyze("bowline_outbox");
    assertFirstRowsAreFoundByIndex();

    run("update bowline_outbox set outbox = 'other' where id < " + ROWS / 2);
    analyze("bowline_outbox");
    assertFirstRowsAreFoundByIndex();
  }

  /** A backup's snapshot keeps the deleted rows, while the statistics count none. */
  @Test
  void rowsAreFetchedAndDeletedByTheirKeyInALargeTableThatCountsAsEmpty() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only its planner can take another index");
    run("delete from bowline_outbox");
    analyze("bowline_outbox");
    for (String plan :
        List.of(
            plan(
                JdbcConfirmedRowDeleter.DELETE_IF_UNCHANGED,
                "'{1,2}'",
                "'{1,2}'",
                "'{m,n}'",
                "'" + name + "'"),
            plan(OutboxRowDecodeResult.SELECT_BY_IDS.formatted("1, 2")))) {
      assertTrue(plan.contains("bowline_outbox_pkey"), plan);
      assertFalse(plan.contains("bowline_outbox_next"), plan);
    }
  }

  private void assertFirstRowsAreFoundByIndex() throws SQLException {
    Dialect dialect = kind == TestDatabases.MARIADB ? Dialects.MYSQL : Dialects.POSTGRESQL;
    String outbox = "'" + name + "'";
    List<String> plans =
        List.of(
            plan(
                OutboxLaneQueries.singleLaneQuery(dialect, ""),
                "1",
                outbox,
                outbox,
                "7",
                "1",
                outbox,
                "7",
                "0",
                "100"),
            plan(
                withOutboxConditionAndLimit(dialect, OutboxLaneReader.SELECT_PARKED_STATE_AFTER),
                outbox,
                "7",
                "1",
                "100"),
            plan(
                withOutboxConditionAndLimit(dialect, ParkedKeyRows.SELECT_ROW_IDS_OF_KEY),
                outbox,
                "-8",
                "'k'",
                "100"),
            plan(OutboxLaneQueries.lanesWithRowsQuery(dialect).formatted("7, 8"), outbox, "0"),
            plan(
                withFirstRowOfLaneSubquery(dialect, OutboxRows.SELECT_RELAY_LANES_WITH_ROWS),
                outbox,
                "'relay'"),
            plan(
                withFirstRowOfLaneSubquery(dialect, OutboxRows.SELECT_OLDEST_APPEND_TIME), outbox));
    assertAll(plans.stream().map(plan -> () -> assertByIndex(plan)));
    if (dialect.supportsArrays()) {
      String plan =
          plan(
              OutboxLaneQueries.multiLaneArrayQuery(dialect),
              "'{7}'",
              "'{1}'",
              "'{0}'",
              "'{100}'",
              outbox,
              outbox,
              outbox,
              "'{1}'",
              "'{m}'");
      assertByIndex(plan);
      assertTrue(plan.contains("hashed subplan"), plan);
    }
  }

  private void analyze(String table) throws SQLException {
    run("analyze " + (kind == TestDatabases.MARIADB ? "table " : "") + table);
  }
}
