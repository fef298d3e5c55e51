// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.CountingSession;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.tables.StoreTableAdmin;
import java.io.IOException;
import java.io.InputStream;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An inbox on PostgreSQL whose primary key an operator replaces by the index by time. */
final class InboxTimeIndexIT {
  private static final String GROUP = "billing";
  private static final String SUFFIX = "~1790000000000.000000000000000";
  private static final List<String> IDS =
      List.of(
          "019a0b1c-2d3e-7000-8000-000000000001",
          "7" + SUFFIX + 1,
          "7" + SUFFIX + 2,
          "7",
          "~",
          "a~b",
          "a~b" + SUFFIX + 1,
          "{\"é😀\\,'}");

  /** A scan of either index has more than twice as many. */
  private static final int FEW_PAGES = 120;

  private final CountingSession session =
      new CountingSession(TestDatabases.POSTGRESQL, List.of("bowline_inbox"));
  private final InboxFixture fixture = new InboxFixture(session.source());
  private final JdbcInbox inbox = JdbcInbox.in(fixture.database, GROUP).purgeByHand().open();

  InboxTimeIndexIT() throws SQLException {}

  @AfterEach
  void close() throws SQLException {
    inbox.close();
    session.close();
  }

  private void indexBy(String order) throws IOException, SQLException {
    String name = "/bowline/index-inbox-by-" + order + "-postgresql.sql";
    try (InputStream script = Objects.requireNonNull(JdbcSchema.class.getResourceAsStream(name))) {
      for (String statement : new String(script.readAllBytes(), UTF_8).split("\n\n", -1)) {
        session.run(statement);
      }
    }
  }

  private void addRowsOfRetiredGroup(int rows) throws SQLException {
    session.run(
        ("insert into bowline_inbox (message_key, group_key, topic, group_name, message_id,"
                + " done_at) select decode(md5(n::text), 'hex'), '', 'orders', 'retired', n / 7, n"
                + " from generate_series(1, %d) n")
            .formatted(rows));
  }

  /** Returns how many effects all deliveries have had so far. */
  private int deliverOneByOne() throws Exception {
    for (String id : IDS) {
      inbox.handler(fixture::deduct).handle(fixture.message(id));
    }
    return fixture.paid("user-7");
  }

  private int deliverAsBatch() throws Exception {
    inbox
        .batchHandler((_, connection) -> fixture.pay("user-7", connection))
        .handle(IDS.stream().map(fixture::message).toList());
    return fixture.paid("user-7");
  }

  private void expireRows() throws SQLException {
    session.run("update bowline_inbox set done_at = 1 where group_name = '" + GROUP + "'");
  }

  private int countIndexes(String condition) throws SQLException {
    return fixture.count(
        "select count(*) from pg_index where indrelid = 'bowline_inbox'::regclass and "
            + condition);
  }

  @Test
  void messagesStayDuplicatesThroughBothScriptsEvenIfThoseAreRepeated() throws Exception {
    for (String order : List.of("key", "time", "time", "key", "key")) {
      indexBy(order);
      JdbcSchema.of(fixture.database).create();

      assertEquals(IDS.size(), deliverOneByOne());
      assertEquals(IDS.size(), deliverAsBatch());
      assertEquals(1, countIndexes("indisunique"));
      assertEquals(order.equals("key") ? 1 : 0, countIndexes("indisprimary"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"key", "time"})
  void duplicatesSearchesAndPurgesScanNothing(String order) throws Exception {
    addRowsOfRetiredGroup(70_000);
    indexBy(order);
    deliverOneByOne();
    JdbcMessageSearch search = JdbcMessageSearch.in(fixture.database, fixture.topic);

    assertEquals(IDS.size(), callReadingFewPages(this::deliverOneByOne));
    assertEquals(IDS.size(), callReadingFewPages(this::deliverAsBatch));
    assertEquals(
        IDS.size(),
        callReadingFewPages(() -> search.inbox(List.of(GROUP), IDS)).orElseThrow().size());
    assertEquals(0, inbox.purge());
    expireRows();
    assertEquals(IDS.size(), callReadingFewPages(inbox::purge));
    assertEquals(70_000, fixture.count("select count(*) from bowline_inbox"));
  }

  private <T> T callReadingFewPages(Callable<T> call) throws Exception {
    long before = session.pagesRead();
    T result = call.call();
    long pages = session.pagesRead() - before;
    assertTrue(pages <= FEW_PAGES, pages + " pages");
    return result;
  }

  @Test
  void aRetiredGroupIsReadOnceAndRemovedUpToATime() throws Exception {
    addRowsOfRetiredGroup(25_000);
    indexBy("time");
    deliverOneByOne();
    StoreTableAdmin tables = new StoreTableAdmin(fixture.database);

    long before = session.rowsRead();
    StoreTableAdmin.RowSummary retired =
        tables.summarizeGroup("bowline_inbox", "orders", "retired").orElseThrow();
    long read = session.rowsRead() - before;
    tables.deleteUpTo(retired, retired.newest().minusMillis(3));

    assertEquals(25_000, retired.count());
    assertTrue(read < 26_000, read + " rows");
    assertEquals(IDS.size() + 3, fixture.count("select count(*) from bowline_inbox"));
  }

  @Test
  void aTableInAPublicationIsStillPurged() throws Exception {
    indexBy("time");
    deliverOneByOne();
    expireRows();
    session.run("create publication inbox_by_time for table bowline_inbox");
    try {
      assertEquals(IDS.size(), inbox.purge());
    } finally {
      session.run("drop publication inbox_by_time");
    }
  }

  @ParameterizedTest
  @CsvSource({"key, time, bowline_inbox_by_time", "time, key, bowline_inbox_pkey"})
  void anIndexWhoseBuildFailedReplacesNothing(String from, String to, String index)
      throws Exception {
    indexBy(from);
    deliverOneByOne();
    String failing = "create unique index concurrently " + index + " on bowline_inbox (topic)";
    assertThrows(SQLException.class, () -> session.run(failing));

    SQLException refusal = assertThrows(SQLException.class, () -> indexBy(to));

    String remedy = "drop index concurrently if exists " + index;
    assertTrue(refusal.toString().contains(remedy), refusal.toString());
    assertEquals(IDS.size(), deliverOneByOne());
    session.run(remedy);
    indexBy(to);
    assertEquals(IDS.size(), deliverOneByOne());
  }

  @Test
  void theWayBackLeavesAnInboxLaterOnTheSearchPathAlone() throws Exception {
    indexBy("time");
    deliverOneByOne();
    // The schema of temporary tables comes first on the search path.
    session.run("create temporary table bowline_inbox (message_key bytea primary key)");

    indexBy("key");

    session.run("drop table pg_temp.bowline_inbox");
    assertEquals(IDS.size(), deliverOneByOne());
  }
}
