// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.jdbc.RetryFixture.DUE;
import static io.bowline.jdbc.RetryFixture.PARKED;
import static io.bowline.jdbc.RetryFixture.messages;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.retrystore.RetryQueues.Append;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * How many rows the database reads for the calls of a retry store. The tables fill within moments
 * of an outage, so their statistics and cached plans are still those of almost empty ones.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class LargeRetryStoreIT {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int KEYS = LONG ? 100_000 : 4_000;
  private static final int MESSAGES_OF_KEY = LONG ? 8 : 1;
  private static final int FOLLOWERS = LONG ? 200_000 : 8_000;
  private static final int AT_ONCE = 200;

  /** A lease has 100 messages, which are read for their sizes, their contents and their removal. */
  private static final int MOST_ROWS_READ = 1_000;

  private static final List<String> TABLES = List.of("bowline_retry_key", "bowline_retry_message");

  private final boolean postgresql;
  private final HikariDataSource session;
  private final RetryFixture store;

  LargeRetryStoreIT(TestDatabases kind) throws SQLException {
    postgresql = kind == TestDatabases.POSTGRESQL;
    session = TestDatabases.pool(((UrlDataSource) kind.empty()).url(), 1);
    JdbcSchema.of(session).create();
    store = new RetryFixture(session, "beans");
  }

  @AfterEach
  void close() throws SQLException {
    try (session) {
      run("drop table " + String.join(", ", TABLES));
    }
  }

  @Test
  void noCallOfAMemberReadsMoreAsTheTablesGrow() throws SQLException {
    store.append(messages("long", DUE, "first"), messages("parked", PARKED, "m"));
    if (postgresql) {
      for (String table : TABLES) {
        run("alter table " + table + " set (autovacuum_enabled = false)");
      }
    }
    analyze();
    for (int i = 0; i < 12; i++) { // until driver and server keep their plans
      store.append(messages("long", DUE, ids(AT_ONCE / 2 + 1)));
      calls().values().forEach(Runnable::run);
    }
    for (int i = 0; i < FOLLOWERS; i += 10 * AT_ONCE) {
      store.append(messages("long", DUE, ids(10 * AT_ONCE)));
    }
    for (int i = 0; i < KEYS; i += AT_ONCE) {
      store.append(
          IntStream.range(i, i + AT_ONCE)
              .mapToObj(
                  key -> messages("k" + key, key % 2 == 0 ? DUE : PARKED, ids(MESSAGES_OF_KEY)))
              .toArray(Append[]::new));
    }
    Map<String, Long> outdated = excessiveReads();
    analyze();
    assertEquals(List.of(Map.of(), Map.of()), List.of(outdated, excessiveReads()));
  }

  private Map<String, Runnable> calls() {
    long version = store.queues.claim(0).version();
    Map<String, Runnable> calls = new LinkedHashMap<>();
    calls.put("drain", () -> store.finish(store.lease(1)));
    calls.put(
        "follow", () -> store.append(messages("long", null, "m"), messages("missing", null, "m")));
    calls.put(
        "enter",
        () -> {
          store.append(messages("new " + version, PARKED, "m"));
          assertEquals(1, store.queues.entered(Map.of(0, version)).size());
          store.queues.claim(1);
        });
    calls.put("find", () -> assertTrue(store.keys.find("long").isPresent()));
    calls.put("messages", () -> store.ids("long"));
    calls.put("waiting", () -> store.keys.waiting(10));
    calls.put(
        "edit",
        () -> {
          store.append(messages("parked", PARKED, "m"));
          store.keys.edit("parked", "m", new byte[1]);
        });
    return calls;
  }

  private Map<String, Long> excessiveReads() throws SQLException {
    run("update bowline_retry_key set due_at = 1 where key_name = 'long'"); // it is leased first
    Map<String, Long> excessive = new TreeMap<>();
    for (Map.Entry<String, Runnable> call : calls().entrySet()) {
      long before = rowsRead();
      call.getValue().run();
      long read = rowsRead() - before;
      if (read > MOST_ROWS_READ) {
        excessive.put(call.getKey(), read);
      }
    }
    return excessive;
  }

  private static String[] ids(int count) {
    return IntStream.range(0, count).mapToObj(i -> "m" + i).toArray(String[]::new);
  }

  private void analyze() throws SQLException {
    run((postgresql ? "analyze " : "analyze table ") + String.join(", ", TABLES));
  }

  private void run(String sql) throws SQLException {
    try (Connection connection = session.getConnection()) {
      Dialect.execute(connection, sql);
    }
  }

  private long rowsRead() throws SQLException {
    if (!postgresql) {
      return sum("show session status like 'Handler_read%'");
    }
    run("select pg_stat_force_next_flush()");
    String own = " where schemaname = current_schema()";
    return sum("select seq_tup_read from pg_stat_user_tables" + own)
        + sum("select idx_tup_read from pg_stat_user_indexes" + own);
  }

  /** Adds up the last column of a result. */
  private long sum(String sql) throws SQLException {
    long sum = 0;
    try (Connection connection = session.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      while (row.next()) {
        sum += row.getLong(row.getMetaData().getColumnCount());
      }
    }
    return sum;
  }
}
