// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.effects.BeanTables;
import io.bowline.benchmarks.harness.Operation;
import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.harness.Workers;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Database;
import io.bowline.jdbc.JdbcOutbox;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

/** A business transaction without and with a message; no relay is running. */
final class AppendScenario implements Scenario {
  private static final int WORKERS = 8;
  private static final String NO_OUTBOX_LABEL = "the transaction alone";
  private static final String TOPIC = "beans.deducted";
  private static final String PLAIN_INSERT_SQL =
      "insert into bench_bare_outbox (key_name, body) values (?, ?)";

  private final Workers workers = new Workers(WORKERS);
  private final Database database = Database.startDurablePostgres(WORKERS);
  private final BeanTables tables;
  private final int statementsPerTransaction;

  /**
   * Creates the scenario with this many selects in the transaction, in addition to an update and an
   * insert.
   */
  AppendScenario(int reads) throws SQLException {
    this.tables = new BeanTables(database, reads);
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
  public List<Entry<Scenario.Turner>> contestants() {
    JdbcOutbox outbox = JdbcOutbox.in(database.dataSource(), tables.group());
    JdbcOutbox numbered = outbox.keySequences("trade-service");
    return List.of(
        Entry.baseline(
            NO_OUTBOX_LABEL, measurementWithEmptyOutboxes(() -> tables::deductInTransaction)),
        new Entry<>(
            "with a bare insert of it",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> this::deductWithPlainInsert)),
        new Entry<>(
            "with Bowline's outbox",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> appendOperation(outbox))),
        new Entry<>(
            "with key sequences too",
            NO_OUTBOX_LABEL,
            measurementWithEmptyOutboxes(() -> appendOperation(numbered))));
  }

  private Scenario.Turner measurementWithEmptyOutboxes(Operation.Opener opener) {
    return time -> {
      database.execute("truncate bowline_outbox, bench_bare_outbox");
      database.vacuumAndCheckpoint();
      return workers.measurementOf(opener).measureTurn(time);
    };
  }

  private Operation appendOperation(JdbcOutbox outbox) {
    return number -> {
      outbox.inTransaction(
          connection -> {
            tables.deduct(connection, number);
            return outbox.append(connection, Load.message(TOPIC, number));
          });
    };
  }

  private void deductWithPlainInsert(long number) throws SQLException {
    try (Connection connection = database.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      tables.deduct(connection, number);
      try (PreparedStatement insert = connection.prepareStatement(PLAIN_INSERT_SQL)) {
        insert.setString(1, Load.key(number));
        insert.setBytes(2, Load.body());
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
