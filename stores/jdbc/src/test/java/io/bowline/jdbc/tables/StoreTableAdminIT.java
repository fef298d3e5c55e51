// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.inbox.InboxLetterLog;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.tables.StoreTableAdmin;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.RowSummary;
import io.bowline.message.Received;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** What the command line shows of the tables, and what it removes. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class StoreTableAdminIT {
  @AutoClose private final HikariDataSource database = new HikariDataSource();
  private final StoreTableAdmin tables = new StoreTableAdmin(database);

  StoreTableAdminIT(TestDatabases kind) throws SQLException {
    database.setDataSource(kind.empty());
    database.setMaximumPoolSize(2);
  }

  private List<RowSummary> all() {
    return tables.measureSizes().stream().flatMap(size -> size.rows().stream()).toList();
  }

  @Test
  void theRowsOfEachStoreOfAGroupAreListedWithTheirTimeAndRemoved() throws Exception {
    JdbcSchema.of(database).create();
    Instant begun = tables.readDatabaseTime().minusSeconds(1);
    new AllStores(database).useAll();
    Received failed =
        Received.of(new Received.Origin("orders", 0, "0", "m1"), null, Map.of(), new byte[0]);
    new InboxLetterLog(database, "billing", _ -> {}, (_, _) -> {})
        .record(failed, "m1", "orders.dead", false);
    Instant ended = tables.readDatabaseTime().plusSeconds(1);
    for (String table : StoreTableAdmin.groupTableNames()) {
      RowSummary listed =
          all().stream()
              .filter(rows -> rows.table().equals(table) && !rows.topic().isEmpty())
              .findFirst()
              .orElseThrow();
      assertTrue(
          listed.oldest().isAfter(begun) && listed.newest().isBefore(ended), listed::toString);
      tables.deleteUpTo(listed, begun);
      assertEquals(
          Optional.of(listed), tables.summarizeGroup(table, listed.topic(), listed.owner()));
      tables.deleteUpTo(listed, ended);
      assertEquals(List.of(), all().stream().filter(rows -> rows.table().equals(table)).toList());
    }
  }

  @Test
  @Tag("long")
  void aLargeGroupIsRemovedWholeAndNoNamesakeWithIt() {
    JdbcSchema.of(database).only("inbox").create();
    insert("beans", "old", 10_005);
    insert("beans", "Old", 2);
    insert("Beans", "old", 3);
    RowSummary counted = tables.summarizeGroup("bowline_inbox", "beans", "old").orElseThrow();
    assertEquals(10_005, counted.count());
    tables.deleteUpTo(counted, Instant.EPOCH.plus(Duration.ofDays(1)));
    assertEquals(List.of(2L, 3L), all().stream().map(RowSummary::count).sorted().toList());
    assertEquals(Optional.empty(), tables.summarizeGroup("bowline_dedupe", "beans", "old"));
  }

  private void insert(String topic, String group, int rows) {
    for (List<Integer> part :
        SqlInClause.partition(IntStream.range(0, rows).boxed().toList(), 1_000)) {
      new JdbcTransactionRunner(database)
          .run(
              "A test",
              t -> {
                t.executeBatch(
                    "insert into bowline_inbox (message_key, group_key, topic, group_name,"
                        + " message_id, done_at) values (?, ?, ?, ?, 'm', 1)",
                    part,
                    row ->
                        List.of(RowKey.of(topic, group, row), RowKey.of(group, 2), topic, group));
                return true;
              });
    }
  }
}
