// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static io.bowline.jdbc.scheduled.ScheduleFixture.FUTURE;
import static io.bowline.jdbc.scheduled.ScheduleFixture.PAST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.CountingSession;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.retry.RetryFixture;
import io.bowline.jdbc.scheduled.ScheduleFixture;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.testkit.Patience;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Polls of large tables on PostgreSQL just before a vacuum, on a server with default settings: the
 * indexes have as many deleted entries as the table's settings let gather.
 */
final class AgedPollsIT {
  private static final int LARGE = 5_000;
  private static final int SMALLER = LARGE * (Boolean.getBoolean("bowline.long") ? 20 : 1);
  private static final String SCHEDULED = "bowline_outbox_scheduled";
  private static final String KEYS = "bowline_retry_key";

  @AutoClose
  private final CountingSession session =
      new CountingSession(TestDatabases.POSTGRESQL, List.of(SCHEDULED, KEYS));

  private final DataSource database = session.source();
  private final ScheduleFixture writer = new ScheduleFixture(database);
  private int number;

  AgedPollsIT() throws Exception {
    writer.schedule(FUTURE, List.of("a-0"));
  }

  @Test
  void tenTimesTheScheduledMessagesCostAtMostHalfAsMuchAgain() throws Exception {
    assertBounded(scheduledPages(0, SMALLER), scheduledPages(SMALLER, 10 * SMALLER));
  }

  @Test
  void tenTimesTheStoredKeysCostARetryAtMostHalfAsManyPagesAgain() throws Exception {
    new RetryFixture(database, "beans")
        .append(RetryFixture.messages("a", RetryFixture.PARKED, "0"));
    assertBounded(retryPages(0, SMALLER), retryPages(SMALLER, 10 * SMALLER));
  }

  @Test
  void keysThatAreLongOverdueAreFoundInALargeTable() throws Exception {
    RetryFixture writing = new RetryFixture(database, "beans");
    for (String key : List.of("a", "b", "c")) {
      writing.append(RetryFixture.messages(key, RetryFixture.DUE, "0"));
    }
    session.run("update " + KEYS + " set due_at = due_at - 3600000");
    addKeys(0, LARGE);
    RetryFixture member = new RetryFixture(database, "beans");
    settle(() -> member.lease(1));
    assertEquals(1, member.lease(10).size());
  }

  private static void assertBounded(long small, long large) {
    assertTrue(large <= 1.5 * small, () -> small + " pages, then " + large);
  }

  private long scheduledPages(int from, int to) throws Exception {
    addScheduled(from, to);
    JdbcOutbox relay = writer.through(database);
    return pages(() -> {
      writer.schedule(Instant.now().minusSeconds(1), List.of("a-" + ++number));
      assertFalse(relay.overdue().isZero());
      assertEquals(1, relay.releaseDue());
      return relay.overdue();
    });
  }

  private void addKeys(int from, int to) throws SQLException {
    addRows(
        KEYS,
        "queue_key, due_at, group_key, lane_key, lane, entered, messages, first_row, last_row,"
            + " first_stored_at, whole_reason",
        "group_key, lane_key, lane, 0, 1, 1, 1, 0, ''",
        from,
        to);
  }

  private long retryPages(int from, int to) throws Exception {
    addKeys(from, to);
    RetryFixture member = new RetryFixture(database, "beans");
    settle(() -> member.lease(1));
    return pages(() -> {
      member.append(RetryFixture.messages("k" + ++number, RetryFixture.DUE, "m"));
      List<Leased> leased = member.lease(10);
      assertEquals(1, leased.size());
      member.finish(leased);
      return member.lease(10);
    });
  }

  /** The least of some messages, since a poll reads from the beginning now and then. */
  private long pages(Callable<?> message) throws Exception {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      long before = session.pagesRead();
      message.call();
      least = Math.min(least, session.pagesRead() - before);
    }
    return least;
  }

  /** Polls before and after the end of the transactions that other tests have open. */
  private void settle(Runnable poll) {
    poll.run();
    long own = number("select txid_current()");
    Patience.until(
        "earlier transactions have ended",
        () -> number("select txid_snapshot_xmin(txid_current_snapshot())") > own);
    poll.run();
  }

  private void addScheduled(int from, int to) throws SQLException {
    addRows(
        SCHEDULED,
        "message_key, due_at, outbox, lane, line_key, topic, key_name, message_id, message_size,"
            + " message, scheduled_at",
        "outbox, 0, '', '', '', '', 0, '', 0",
        from,
        to);
  }

  /**
   * Adds rows like the first one for the far future, and as many that came and went as a vacuum
   * awaits.
   */
  private void addRows(String table, String columns, String values, int from, int to)
      throws SQLException {
    String insert =
        "insert into %1$s (%2$s) select decode(md5(concat(%4$d + n)), 'hex'), %4$d + n, %3$s"
            + " from (select * from %1$s limit 1) one, generate_series(%5$d, %6$d) n";
    long past = PAST.toEpochMilli();
    session.run(insert.formatted(table, columns, values, FUTURE.toEpochMilli(), from + 1, to));
    long deleted =
        number(
            "select round(%s + %s * %d) from pg_class where oid = '%s'::regclass"
                .formatted(setting("threshold"), setting("scale_factor"), to, table));
    session.run("vacuum " + table);
    session.run(insert.formatted(table, columns, values, past, 1, deleted));
    session.run(
        "delete from %s where due_at between %d and %d".formatted(table, past, past + deleted));
    session.analyze();
  }

  /** An expression for a setting of autovacuum, of a table in {@code pg_class} or of the server. */
  private static String setting(String name) {
    return """
    cast(coalesce((select option_value from pg_options_to_table(reloptions) where option_name = '%1$s'), current_setting('%1$s')) as numeric)\
    """
        .formatted("autovacuum_vacuum_" + name);
  }

  private long number(String query) {
    return new JdbcTransactionRunner(database)
        .run("A test", transaction -> transaction.queryLong(query));
  }
}
