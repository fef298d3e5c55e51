// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Leases of processes that died while the database's clock was an hour ahead, after it was
 * corrected: they end after their length, and not after an hour.
 */
@ParameterizedClass(name = "{0}")
@EnumSource
final class ClockSetBackIT {
  private static final Duration SHORT = Duration.ofSeconds(1);

  private final DataSource database;
  private final String name = "clock-" + UUID.randomUUID().toString().substring(0, 8);

  ClockSetBackIT(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  /** As if what is there had been written while the clock was ahead. */
  private void writtenAnHourAhead(String table, String column, String where) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      int rows =
          statement.executeUpdate(
              "update %s set %s = %s + 3600000 where %s".formatted(table, column, column, where));
      assertTrue(rows > 0);
    }
  }

  @Test
  void aLock() throws SQLException {
    JdbcLockLeases locks = JdbcLockLeases.in(database, name);
    assertTrue(locks.take("user-7", "dead", SHORT).isPresent());
    writtenAnHourAhead("bowline_lock", "free_at", "name like '" + name + "%'");
    Patience.until("the lock is free", () -> locks.take("user-7", "next", SHORT).isPresent());
  }

  @Test
  void aWorkerId() throws SQLException {
    JdbcWorkerLeases workers = JdbcWorkerLeases.in(database, name);
    WorkerRange one = new WorkerRange(3, 3);
    assertTrue(workers.take(one, "dead", new LeaseTerms(SHORT, SHORT, 1, 2)).isPresent());
    writtenAnHourAhead("bowline_worker_lease", "free_at", "worker = 3 and name = '" + name + "'");
    LeaseTerms next = new LeaseTerms(SHORT, SHORT, 3, 4);
    Patience.until("the id is free", () -> workers.take(one, "next", next).isPresent());
  }

  @Test
  void aWorkerIdThatWasGivenBack() throws SQLException {
    JdbcWorkerLeases workers = JdbcWorkerLeases.in(database, name);
    WorkerRange one = new WorkerRange(3, 3);
    LeaseTerms terms = new LeaseTerms(SHORT, SHORT, 1, 2);
    workers.giveBack(workers.take(one, "ended", terms).orElseThrow(), terms);
    writtenAnHourAhead("bowline_worker_lease", "free_at", "worker = 3 and name = '" + name + "'");
    LeaseTerms next = new LeaseTerms(SHORT, SHORT, 3, 4);
    Patience.until("the id is free", () -> workers.take(one, "next", next).isPresent());
  }

  @Test
  void aClaimOfAMessage() throws SQLException {
    JdbcDedupeStore store = JdbcDedupeStore.in(database).lease(SHORT);
    DedupeKey message = new DedupeKey("orders", name, "m1");
    Claim dead = assertInstanceOf(Answer.Mine.class, store.claim(message)).claim();
    assertEquals(message, dead.message());
    writtenAnHourAhead("bowline_dedupe", "until_at", "group_name = '" + name + "'");
    Patience.until("it is claimed", () -> store.claim(message) instanceof Answer.Mine);
  }

  /** The lanes of a dead relay are free within the longest lease that there is. */
  @Test
  void theLanesOfARelay() throws SQLException {
    JdbcOutbox outbox = JdbcOutbox.in(database, name);
    outbox.beat("dead", SHORT);
    assertEquals(outbox.lanes(), outbox.take("dead", outbox.lanes(), SHORT).size());
    writtenAnHourAhead("bowline_outbox_lane", "free_at", "outbox = '" + name + "'");
    writtenAnHourAhead("bowline_outbox_relay", "alive_until", "outbox = '" + name + "'");
    assertEquals(1, outbox.beat("next", SHORT).relays());
    long longest = io.bowline.outbox.OutboxRelayBuilder.LONGEST_LEASE.toMillis();
    assertTrue(lentFor() <= longest, () -> "lanes are lent for longer than " + longest + " ms");
  }

  /** How long the last of the lanes is lent from now on, in milliseconds. */
  private long lentFor() throws SQLException {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    long now = transactions.run("A test", Transaction::queryNowMillis);
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery(
                "select max(free_at) from bowline_outbox_lane where outbox = '" + name + "'")) {
      assertTrue(row.next());
      return row.getLong(1) - now;
    }
  }
}
