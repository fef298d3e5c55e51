// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.function.Executable;

/**
 * A transaction that wins a real deadlock against one that begins later. H2 aborts the younger
 * transaction, InnoDB the smaller one, and PostgreSQL the one that looks for the deadlock first.
 */
final class Deadlock implements AutoCloseable {
  private static final int WEIGHT = 200;

  private final TestDatabases kind;
  private final String table;
  private final Connection winner;

  /**
   * @param table has two columns, the primary key id and n, and the rows 1 and 2
   */
  Deadlock(TestDatabases kind, DataSource database, String table) throws SQLException {
    this.kind = kind;
    this.table = table;
    winner = database.getConnection();
    winner.setAutoCommit(false);
    execute(winner, update(2));
    execute(
        winner,
        switch (kind) {
          case POSTGRESQL -> "set local deadlock_timeout = '1h'";
          case H2 -> "set lock_timeout " + Patience.limit().toMillis();
          case MARIADB ->
              IntStream.range(3, WEIGHT)
                  .mapToObj(id -> "(" + id + ", 0)")
                  .collect(Collectors.joining(", ", "insert into " + table + " values ", ""));
        });
  }

  /** Makes the transaction of this connection lose, and catches the failure. */
  void defeat(Connection victim) throws Exception {
    SQLException lost = defeat(victim, () -> execute(victim, update(2)));
    assertTrue(JdbcCalls.sqlStateOf(lost).startsWith("40"), lost::toString);
  }

  /**
   * Makes the victim lose a deadlock in a batch that has failed before, by a duplicate key. Not for
   * PostgreSQL.
   */
  void defeatInBatch(Connection victim) throws Exception {
    try (Statement batch = victim.createStatement()) {
      batch.addBatch("insert into " + table + " values (1, 0)");
      batch.addBatch(update(2));
      defeat(victim, batch::executeBatch);
    }
  }

  private SQLException defeat(Connection victim, Executable closingTheCycle) throws Exception {
    execute(victim, update(1));
    FutureTask<Boolean> crossing = new FutureTask<>(() -> execute(winner, update(1)));
    Thread thread = new Thread(crossing, "deadlock");
    thread.start();
    Patience.until("the winner waits", TestDatabases.holds(() -> waits(thread, victim)));
    if (kind == TestDatabases.POSTGRESQL) {
      execute(victim, "set local deadlock_timeout = '1ms'");
    }
    SQLException lost = assertThrows(SQLException.class, closingTheCycle);
    crossing.get();
    winner.rollback();
    return lost;
  }

  private boolean waits(Thread thread, Connection victim) throws SQLException {
    return switch (kind) {
      case POSTGRESQL ->
          TestDatabases.queryBoolean(
              victim,
              "select count(*) > 0 from pg_locks where not granted"
                  + " and pg_backend_pid() = any (pg_blocking_pids(pid))");
      case H2 -> thread.getState() == Thread.State.TIMED_WAITING;
      case MARIADB -> true; // the order does not matter
    };
  }

  private String update(int id) {
    return "update " + table + " set n = n + 1 where id = " + id;
  }

  private static boolean execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    try (winner) {
      winner.rollback();
    }
  }
}
