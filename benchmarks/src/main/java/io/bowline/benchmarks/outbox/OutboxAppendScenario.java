// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.effects.BenchmarkAccountTables;
import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.BenchmarkWorkerPool;
import io.bowline.benchmarks.harness.MeasuredOperation;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.jdbc.JdbcOutbox;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

/** A business transaction without and with a message; no relay is running. */
final class OutboxAppendScenario implements BenchmarkScenario {
  private static final int WORKERS = 8;
  private static final String NO_OUTBOX_LABEL = "the transaction alone";
  private static final String TOPIC = "beans.deducted";
  private static final String PLAIN_INSERT_SQL =
      "insert into bench_bare_outbox (key_name, body) values (?, ?)";

  private final BenchmarkWorkerPool workers = new BenchmarkWorkerPool(WORKERS);
  private final BenchmarkDatabase database = BenchmarkDatabase.startDurablePostgres(WORKERS);
  private final BenchmarkAccountTables tables;
  private final int statementsPerTransaction;

  /**
   * Creates the scenario with this many selects in the transaction, in addition to an update and an
   * insert.
   */
  OutboxAppendScenario(int reads) throws SQLException {
    this.tables = new BenchmarkAccountTables(database, reads);
    this.statementsPerTransaction = 2 + reads;
    database.execute(
        "create table bench_bare_outbox (id bigint generated always as identity primary key,"
            + " key_name varchar(255) not null, body bytea not null)");
  }

  @Override
  public String title() {
    return "Appending on PostgreSQL, a transaction of %d statements, %d at once"
        .formatted(statementsPerTransaction, WORKERS);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    JdbcOutbox outbox = JdbcOutbox.in(database.dataSource(), tables.group());
    JdbcOutbox numbered = outbox.keySequences("trade-service");
    return List.of(
        NamedContestant.baseline(
            NO_OUTBOX_LABEL, measurementWithEmptyOutboxes(() -> tables::deductInTransaction)),
        new NamedContestant<>(
            "with a bare insert of it",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> this::deductWithPlainInsert)),
        new NamedContestant<>(
            "with Bowline's outbox",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> appendOperation(outbox))),
        new NamedContestant<>(
            "with key sequences too",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> appendOperation(numbered))));
  }

  private BenchmarkScenario.Measurer measurementWithEmptyOutboxes(MeasuredOperation.Opener opener) {
    return time -> {
      database.execute("truncate bowline_outbox, bench_bare_outbox");
      database.vacuumAndCheckpoint();
      return workers.measurementOf(opener).measureOnce(time);
    };
  }

  private MeasuredOperation appendOperation(JdbcOutbox outbox) {
    return number -> {
      outbox.inTransaction(
          connection -> {
            tables.deduct(connection, number);
            return outbox.append(connection, OutboxBenchmarkMessages.message(TOPIC, number));
          });
    };
  }

  private void deductWithPlainInsert(long number) throws SQLException {
    try (Connection connection = database.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      tables.deduct(connection, number);
      try (PreparedStatement insert = connection.prepareStatement(PLAIN_INSERT_SQL)) {
        insert.setString(1, OutboxBenchmarkMessages.key(number));
        insert.setBytes(2, OutboxBenchmarkMessages.body());
        insert.executeUpdate();
      }
      connection.commit();
    }
  }

  @Override
  public void close() {
    workers.close();
    database.close();
  }
}
