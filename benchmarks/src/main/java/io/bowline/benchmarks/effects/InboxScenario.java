// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.BenchmarkWorkerPool;
import io.bowline.benchmarks.harness.MeasuredOperation;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Received;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;

/** A business transaction without and with an inbox. */
final class InboxScenario implements BenchmarkScenario {
  private static final int WORKERS = 8;
  private static final int BATCH_SIZE = 10;
  private static final String NO_INBOX_LABEL = "the transaction alone";

  private final BenchmarkWorkerPool workers = new BenchmarkWorkerPool(WORKERS);
  private final String databaseProduct;
  private final int statementsPerTransaction;
  private final BenchmarkDatabase database;
  private final BenchmarkAccountTables tables;
  private final JdbcInbox inbox;

  private InboxScenario(String databaseProduct, BrokerServer server, int reads)
      throws SQLException {
    this.databaseProduct = databaseProduct;
    this.statementsPerTransaction = 2 + reads;
    this.database = new BenchmarkDatabase(server, WORKERS);
    this.tables = new BenchmarkAccountTables(database, reads);
    this.inbox = JdbcInbox.in(database.dataSource(), tables.group()).purgeByHand().open();
  }

  /** Creates the scenario on a PostgreSQL that flushes to disk at each commit. */
  static InboxScenario onPostgres(int selectsPerTransaction) throws SQLException {
    return new InboxScenario(
        "PostgreSQL", LocalPostgres.startNew("fsync=on"), selectsPerTransaction);
  }

  /** Creates the scenario on a MariaDB that flushes to disk at each commit. */
  static InboxScenario onMariaDb(int selectsPerTransaction) throws SQLException {
    String durably = "--innodb-flush-log-at-trx-commit=1";
    return new InboxScenario("MariaDB", LocalMariaDb.startNew(durably), selectsPerTransaction);
  }

  @Override
  public String title() {
    return "Inbox on %s, a transaction of %d statements, %d at once"
        .formatted(databaseProduct, statementsPerTransaction, WORKERS);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(
            NO_INBOX_LABEL, workers.measurementOf(() -> tables::deductInTransaction)),
        new NamedContestant<>(
            "Bowline's inbox",
            NO_INBOX_LABEL,
            workers.measurementOf(() -> singleMessageOperation(inbox))),
        new NamedContestant<>(
            "Bowline's inbox, %d messages in a transaction".formatted(BATCH_SIZE),
            NO_INBOX_LABEL,
            workers.measurementOf(() -> batchOperation(inbox))));
  }

  private MeasuredOperation singleMessageOperation(JdbcInbox inbox) {
    Handler handler = inbox.handler(tables::deduct);
    return number -> handler.handle(tables.message(number));
  }

  /** Batches whose rows are changed in the same order by all workers, to prevent deadlocks. */
  private MeasuredOperation batchOperation(JdbcInbox inbox) {
    BatchHandler handler =
        inbox.batchHandler(
            (messages, connection) -> {
              for (Received message : messages) {
                tables.deduct(message, connection);
              }
            });
    return new MeasuredOperation() {
      @Override
      public void processItem(long number) throws Exception {
        handler.handle(
            LongStream.range(
                    // No other worker uses these numbers.
                    -(number + 1) * BATCH_SIZE, -number * BATCH_SIZE)
                .boxed()
                .sorted(Comparator.comparing(BenchmarkAccountTables::accountOfMessage))
                .map(tables::message)
                .toList());
      }

      @Override
      public int messagesPerItem() {
        return BATCH_SIZE;
      }
    };
  }

  @Override
  public void close() {
    workers.close();
    inbox.close();
    database.close();
  }
}
