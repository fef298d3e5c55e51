// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;

/**
 * One session in a new schema of PostgreSQL or MariaDB, which counts the rows that it reads. It
 * keeps its plans, and on PostgreSQL its tables are analyzed only on request.
 */
public final class CountingSession implements AutoCloseable {
  private final boolean postgresql;
  private final HikariDataSource session;
  private final String tables;

  /**
   * @param tables those that the test fills; they are dropped at the end
   */
  public CountingSession(TestDatabases kind, List<String> tables) throws SQLException {
    this.postgresql = kind == TestDatabases.POSTGRESQL;
    this.session = TestDatabases.pool(((UrlDataSource) kind.empty()).url(), 1);
    this.tables = String.join(", ", tables);
    JdbcSchema.of(session).create();
    if (postgresql) {
      for (String table : tables) {
        run("alter table " + table + " set (autovacuum_enabled = false)");
      }
    }
  }

  public DataSource source() {
    return session;
  }

  @Override
  public void close() throws SQLException {
    try (session) {
      run("drop table " + tables);
    }
  }

  /** Runs the calls, and returns the rows that were read by each one that read more than these. */
  public Map<String, Long> readingMoreThan(int rows, Map<String, Runnable> calls)
      throws SQLException {
    Map<String, Long> excessive = new TreeMap<>();
    for (Map.Entry<String, Runnable> call : calls.entrySet()) {
      long before = rowsRead();
      call.getValue().run();
      long read = rowsRead() - before;
      if (read > rows) {
        excessive.put(call.getKey(), read);
      }
    }
    return excessive;
  }

  public void analyze() throws SQLException {
    run((postgresql ? "analyze " : "analyze table ") + tables);
  }

  public void run(String sql) throws SQLException {
    try (Connection connection = session.getConnection()) {
      JdbcCalls.execute(connection, sql);
    }
  }

  public long rowsRead() throws SQLException {
    awaitBackgroundCounts();
    if (!postgresql) {
      return sum("show session status like 'Handler_read%'");
    }
    run("select pg_stat_force_next_flush()");
    String own = " where schemaname = current_schema()";
    return sum("select seq_tup_read from pg_stat_user_tables" + own)
        + sum("select idx_tup_read from pg_stat_user_indexes" + own);
  }

  /** Also counts the index entries that MariaDB's storage engine has read and filtered out. */
  public long entriesRead() throws SQLException {
    String filtered = "show session status like 'Handler_icp_%s'";
    return rowsRead()
        + (postgresql ? 0 : sum(filtered.formatted("attempts")) - sum(filtered.formatted("match")));
  }

  /** The pages of tables and indexes that PostgreSQL has read, from its cache or from disk. */
  public long pagesRead() throws SQLException {
    awaitBackgroundCounts();
    run("select pg_stat_force_next_flush()");
    return sum(
        "select heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit"
            + " from pg_statio_user_tables where schemaname = current_schema()");
  }

  /**
   * Waits for the counts of the backlog that appends start every few seconds. They run on this
   * session too, and their rows would be charged to the next call.
   */
  private static void awaitBackgroundCounts() {
    Patience.until(
        "no outbox is being counted",
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("bowline-outbox-count-")));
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
