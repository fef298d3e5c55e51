// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.BenchmarkWorkerPool;
import io.bowline.benchmarks.harness.MeasuredOperation;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** An inbox with many old rows, without and with a running purge. */
final class InboxPurgeScenario implements BenchmarkScenario {
  private static final int WORKERS = 8;
  private static final String NO_PURGE_LABEL = "no purge";
  private static final Duration PURGE_INTERVAL = Duration.ofMillis(1);

  /** Copies the only row as rows that are 100 days old. */
  private static final String INSERT_OLD_ROWS_SQL =
      """
      insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at)
      select sha256(convert_to(group_name || n, 'UTF8')), group_key, topic, group_name, 'old-' || n,
        done_at - 8640000000 - n
      from bowline_inbox, generate_series(1, ?) n where group_name = ?\
      """;

  private final BenchmarkWorkerPool workers = new BenchmarkWorkerPool(WORKERS);
  private final BenchmarkDatabase database =
      new BenchmarkDatabase(LocalPostgres.startNew("fsync=on"), WORKERS);
  private final BenchmarkAccountTables tables;
  private final int oldRows;
  private boolean oldRowsInserted;

  InboxPurgeScenario(int oldRows) throws Exception {
    this.tables = new BenchmarkAccountTables(database, 0);
    this.oldRows = oldRows;
  }

  /**
   * Wraps a measurement so that the old inbox rows are written before its first use. A benchmark
   * that leaves out this scenario then need not write them.
   */
  private BenchmarkScenario.Measurer withOldRows(BenchmarkScenario.Measurer turner) {
    return time -> {
      if (!oldRowsInserted) {
        insertOldRows();
        oldRowsInserted = true;
      }
      return turner.measureOnce(time);
    };
  }

  private void insertOldRows() throws Exception {
    try (MeasuredOperation first = openInboxOperation(inboxBuilder().purgeByHand())) {
      first.processItem(0);
    }
    database.execute(INSERT_OLD_ROWS_SQL, oldRows, tables.group());
    database.execute("analyze bowline_inbox");
  }

  private JdbcInboxBuilder inboxBuilder() {
    return JdbcInbox.in(database.dataSource(), tables.group());
  }

  private MeasuredOperation openInboxOperation(JdbcInboxBuilder settings) {
    JdbcInbox inbox = settings.open();
    Handler handler = inbox.handler(tables::deduct);
    return new MeasuredOperation() {
      @Override
      public void processItem(long number) throws Exception {
        handler.handle(tables.message(number));
      }

      @Override
      public void close() {
        inbox.close();
      }
    };
  }

  @Override
  public String title() {
    return "Purge of %,d old rows on PostgreSQL, %d at once".formatted(oldRows, WORKERS);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(
            NO_PURGE_LABEL,
            withOldRows(
                workers.measurementOf(() -> openInboxOperation(inboxBuilder().purgeByHand())))),
        new NamedContestant<>(
            "while purged",
            NO_PURGE_LABEL,
            withOldRows(
                workers.measurementOf(
                    () -> openInboxOperation(inboxBuilder().purgeEvery(PURGE_INTERVAL))))));
  }

  /**
   * Reports the number of purged rows. Fails if all are gone, because some measurements then had
   * nothing to purge.
   */
  @Override
  public String tableFootnote() throws SQLException {
    long left =
        database.queryNumber("select count(*) from bowline_inbox where message_id like 'old-%'");
    if (left == 0) {
      throw new IllegalStateException("All old rows were gone before the last turn ended");
    }
    return "%n%,d rows were purged meanwhile.%n".formatted(oldRows - left);
  }

  @Override
  public void close() {
    workers.close();
    database.close();
  }
}
