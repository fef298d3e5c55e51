// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** The reconciliations of a service share what they have found out about their database. */
final class SelfCheckInspectionsTest {
  private static final int GROUPS = 10;

  private final DataSource database = TestDatabases.h2();
  private final JdbcTemplate sql = new JdbcTemplate(database);

  private long queryLong(String query) {
    return sql.queryForList(query, Long.class).stream().mapToLong(Long::longValue).sum();
  }

  @Test
  void groupsThatAreCheckedTogetherDoNotEachInspectTheTables() {
    JdbcSchema.of(database).create();
    sql.execute("set query_statistics_max_entries 1000");
    sql.execute("set query_statistics true");
    sql.execute("set optimize_reuse_results 0");
    List<String> groups = IntStream.range(0, GROUPS).mapToObj(at -> "billing" + at).toList();
    List<JdbcInbox> inboxes =
        groups.stream()
            .map(one -> JdbcInbox.in(database, one).reconcileEvery(Duration.ofSeconds(2)).open())
            .toList();
    try (Bowline bowline =
        Bowline.connect(InMemoryBroker.named("check-" + UUID.randomUUID()).address())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups(groups.toArray(String[]::new)));
      for (int at = 0; at < GROUPS; at++) {
        var _ =
            bowline
                .consumer("orders", groups.get(at))
                .gapStore(JdbcGapStore.in(database))
                .start(inboxes.get(at).handler((_, _) -> {}));
      }
      Patience.until(
          "each group was checked",
          () -> queryLong("select count(checked_at) from bowline_inbox_group") == GROUPS);
      long inspections =
          queryLong(
              "select execution_count from information_schema.query_statistics where sql_statement"
                  + " like 'select reader_key, check_due_at, % where 1 = 0'");
      assertTrue(inspections > 0 && inspections < GROUPS, inspections + " inspections");
    } finally {
      inboxes.forEach(JdbcInbox::close);
    }
  }
}
