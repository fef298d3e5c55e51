// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.ConflictBackOff;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.outbox.OutboxTransactionRunner;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A transaction that has lost a conflict lets the winner run before it begins again. */
final class ConflictBackOffTest {
  private final JdbcTransactionRunner transactions =
      new JdbcTransactionRunner(TestDatabases.H2.source());
  private final List<Long> waitsBeforeAttempts = new ArrayList<>();

  private int loseDeadlock() throws SQLException {
    long thread = Thread.currentThread().threadId();
    waitsBeforeAttempts.add(
        ManagementFactory.getThreadMXBean().getThreadInfo(thread).getWaitedCount());
    throw new SQLException("Deadlock detected", "40001");
  }

  private void assertThreadHasWaited() {
    assertTrue(waitsBeforeAttempts.stream().distinct().count() > 1, waitsBeforeAttempts::toString);
  }

  @Test
  void aStorePausesBetweenItsAttempts() {
    assertThrows(JdbcStoreException.class, () -> transactions.run("A test", _ -> loseDeadlock()));
    assertThreadHasWaited();
  }

  @Test
  void theWorkOfAnOutboxPausesBetweenItsAttempts() {
    assertThrows(
        SQLException.class,
        () -> OutboxTransactionRunner.runWithRetries(transactions, _ -> loseDeadlock()));
    assertThreadHasWaited();
  }

  @Test
  void anInterruptStaysSet() {
    Thread.currentThread().interrupt();
    ConflictBackOff.pauseAfter(1);
    assertTrue(Thread.interrupted());
  }
}
