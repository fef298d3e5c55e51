// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.inbox.JdbcEffects;
import io.bowline.jdbc.engine.outbox.JdbcKeptMessages;
import io.bowline.jdbc.engine.outbox.JdbcKeptNumbers;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A page of a reconciliation must not read the index entries of the pages before it. */
final class ReconcileCostIT {
  private static final int ROWS = 30_000;
  private static final int SKIPPED_ROWS = 12_000;

  @Test
  void mariaDbBeginsAPageAtItsTime() throws SQLException {
    List<String> tables = List.of("bowline_outbox_sent", "bowline_outbox_number", "bowline_inbox");
    try (CountingSession session = new CountingSession(TestDatabases.MARIADB, tables)) {
      fill(session);
      JdbcKeptMessages kept = new JdbcKeptMessages(session.source(), "shop", "orders");
      JdbcKeptNumbers numbers = new JdbcKeptNumbers(session.source(), "shop");
      JdbcEffects inbox = new JdbcEffects(session.source(), "orders", "billing", "billing");
      List<Object> found = new ArrayList<>();
      Map<String, Runnable> reads =
          Map.of(
              "messages", () -> kept.forEachPage(SKIPPED_ROWS + 1, ROWS + 1, found::addAll),
              "inbox", () -> inbox.forEachPage(SKIPPED_ROWS + 1, ROWS + 1, found::addAll),
              "numbers",
                  () -> numbers.forEachRecordedBetween(SKIPPED_ROWS + 1, ROWS + 1, found::add));

      for (Map.Entry<String, Runnable> read : reads.entrySet()) {
        found.clear();
        long before = session.entriesRead();
        read.getValue().run();
        long entries = session.entriesRead() - before;

        assertEquals(ROWS - SKIPPED_ROWS, found.stream().distinct().count(), read.getKey());
        assertTrue(entries < ROWS, read.getKey() + " took " + entries + " entries");
      }
    }
  }

  /** Uses no table of sequences and no {@code md5}, since MySQL has neither. */
  private static void fill(CountingSession session) throws SQLException {
    String rows =
        (" from (with recursive d (n) as (select 0 union all select n + 1 from d where n < 199)"
                + " select 1 + a.n + 200 * b.n as seq from d a, d b) s where seq <= ")
            + ROWS;
    session.run(
        "insert into bowline_outbox_sent select seq, 'shop', 0, unhex(left(sha2(seq % 500, 256),"
            + " 32)), seq, 'orders', 'anna', seq, '', seq, seq"
            + rows);
    session.run(
        "insert into bowline_outbox_number select unhex(left(sha2(seq % 16, 256), 32)), seq,"
            + " 'shop', seq, seq"
            + rows);
    session.run(
        "insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at) select unhex(left(sha2(seq, 256), 32)), x'%s', 'orders', 'billing', seq, seq%s"
            .formatted(HexFormat.of().formatHex(RowKey.of("billing", 2)), rows));
    session.analyze();
  }
}
