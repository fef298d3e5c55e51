// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** How expired rows are deleted, with the table of locks as an example. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class ExpiredRowSweeperIT {
  private static final int PAGE = 10;
  private static final Duration DAY = Duration.ofDays(1);
  private static final PurgeableRows LOCKS =
      PurgeableRows.of(
          "bowline_lock", PurgeableRows.TimeColumn.millisColumn("free_at"), "lock_key");

  @AutoClose private final HikariDataSource database = new HikariDataSource();
  private final JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);

  ExpiredRowSweeperIT(TestDatabases kind) throws SQLException {
    database.setDataSource(kind.empty());
    database.setMaximumPoolSize(3);
    database.setMinimumIdle(1);
    JdbcSchema.of(database).only("locks").create();
  }

  /** Rows that are numbered from 1 by their tokens. */
  private void insert(int rows, LongUnaryOperator time) {
    transactions.run(
        "A test",
        t -> {
          t.executeBatch(
              "insert into bowline_lock values (?, 'a lock', '', ?, ?)",
              LongStream.rangeClosed(1, rows).boxed().toList(),
              row -> List.of(RowKey.of(row), row, time.applyAsLong(row)));
          return true;
        });
  }

  private List<Long> left() {
    return transactions.run(
        "A test",
        t -> t.queryList("select token from bowline_lock order by token", r -> r.getLong(1)));
  }

  private ExpiredRowSweeper sweep(PurgeableRows rows) {
    return new ExpiredRowSweeper(transactions, rows, DAY, PAGE);
  }

  private static void pass(ExpiredRowSweeper sweep) {
    while (sweep.runStep().hasMore()) {}
  }

  @Test
  void rowsOfOneTimeAreAllDeletedHoweverManyTheyAre() {
    insert(5 * PAGE, row -> row < 7 ? 1 : row < 4 * PAGE ? 2 : 3);
    pass(sweep(LOCKS));
    assertEquals(List.of(), left());
  }

  /** The counter is a row that appears with an old time, which the first query deletes. */
  private int countStepsUntilNextQuery(ExpiredRowSweeper sweep) {
    transactions.run("A test", t -> t.update("update bowline_lock set free_at = 5"));
    int steps = 1;
    while (sweep.runStep().deletedRows() == 0 && steps < 100) {
      steps++;
    }
    return steps;
  }

  private ExpiredRowSweeper sweepRowThatExpiresIn(Duration time) {
    long now = transactions.run("A test", t -> t.queryNowMillis());
    insert(1, _ -> now - DAY.minus(time).toMillis());
    ExpiredRowSweeper sweep = sweep(LOCKS);
    pass(sweep);
    return sweep;
  }

  @Test
  void onlyEachTenthStepAsksWhileNoRowIsAboutToExpire() {
    assertEquals(10, countStepsUntilNextQuery(sweepRowThatExpiresIn(Duration.ofHours(1))));
  }

  @Test
  void eachStepAsksWhileARowIsAboutToExpire() {
    assertEquals(1, countStepsUntilNextQuery(sweepRowThatExpiresIn(Duration.ofMinutes(9))));
  }

  @Test
  void rowsThatAreExpiredEarlyAreDeletedByTheNextStep() {
    ExpiredRowSweeper sweep = sweepRowThatExpiresIn(Duration.ofHours(1));
    sweep.expireUpTo(transactions.run("A test", t -> t.queryNowMillis()));
    assertEquals(1, sweep.runStep().deletedRows());
  }

  @Test
  void theLagIsHowLongAgoTheRemainingRowsExpired() {
    long now = transactions.run("A test", t -> t.queryNowMillis());
    insert(PAGE + 2, row -> now - 3 * DAY.toMillis() - row);
    ExpiredRowSweeper sweep = sweep(LOCKS);
    assertEquals(2, sweep.runStep().lag().toDays());
    assertEquals(Duration.ZERO, sweep.runStep().lag());
  }

  @Test
  void aStepCountsTheRowsOfOtherOwnersThatItReadsPast() {
    insert(3 * PAGE, row -> row);
    transactions.run(
        "A test", t -> t.update("update bowline_lock set name = 'own' where token = 1"));
    ExpiredRowSweeper sweep = sweep(LOCKS.withOwnerColumns("name"));
    sweep.includeRowsOfOwner("own");
    PurgeScheduler.StepResult step = sweep.runStep();
    assertEquals(
        List.of(1, PAGE - 2), List.of(step.deletedRows(), step.skippedRowsOfOtherOwners()));
  }

  @Test
  void anInstanceTakesThePageAfterThatOfAnotherAndCoversItsFailure() {
    insert(3 * PAGE, row -> row);
    ExpiredRowSweeper second = sweep(LOCKS);
    List<Long> claimed = new ArrayList<>();
    ExpiredRowSweeper first =
        sweep(
            LOCKS.withDeletion((_, page, _) -> {
              page.forEach(row -> claimed.add(row.timeMillis()));
              CompletableFuture.runAsync(() -> pass(second)).join();
              return 0;
            }));
    first.runStep();
    assertFalse(claimed.isEmpty());
    assertEquals(claimed, left());
    pass(second);
    assertEquals(List.of(), left());
  }

  @Test
  void aRowThatIsWrittenAgainAfterItWasReadStays() {
    insert(3, row -> row);
    ExpiredRowSweeper sweep =
        sweep(
            LOCKS.withDeletion((transaction, page, expiry) -> {
              transaction.update("update bowline_lock set free_at = ? where token = 2", expiry + 1);
              return LOCKS.deleteIfExpired(transaction, page, expiry);
            }));
    pass(sweep);
    assertEquals(List.of(2L), left());
  }

  @Test
  void aRowOfAnOpenTransactionDelaysNoPurge() throws SQLException {
    insert(PAGE - 1, row -> row);
    try (Connection handler = database.getConnection();
        PreparedStatement insert =
            handler.prepareStatement("insert into bowline_lock values (?, 'new', '', 0, ?)")) {
      handler.setAutoCommit(false);
      insert.setBytes(1, RowKey.of("new"));
      insert.setLong(2, Long.MAX_VALUE);
      insert.executeUpdate();
      pass(sweep(LOCKS));
      assertEquals(List.of(), left());
    }
  }
}
