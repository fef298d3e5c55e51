// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/** The samples of {@code locks.md}. Each adds 1 to Anna's balance. */
final class LockSamples implements AutoCloseable {
  private final DataSource dataSource;
  private final KeyLock locks;
  private final JdbcFence fence;
  private final Runnable afterRead;

  LockSamples(DataSource dataSource, DataSource lockPool, Runnable afterRead) {
    KeyLock locks = LeasedLocks.in(JdbcLockLeases.in(lockPool, "balances"));
    JdbcFence fence = JdbcFence.of("balances");
    this.dataSource = dataSource;
    this.locks = locks;
    this.fence = fence;
    this.afterRead = afterRead;
  }

  void addInTransaction(Connection connection) throws SQLException, InterruptedException {
    try (HeldLock lock = locks.take("anna", Duration.ofSeconds(20)).orElseThrow()) {
      fence.pass(connection, lock); // waits until the previous holder has committed
      long balance = computeBalance(connection);
      saveBalance(connection, balance);
    }
  }

  void addOutsideTransaction() throws SQLException, InterruptedException {
    try (Connection connection = dataSource.getConnection();
        HeldLock lock = locks.take("anna", Duration.ofSeconds(20)).orElseThrow()) {
      connection.setAutoCommit(false);
      fence.pass(connection, lock);
      connection.commit(); // from here on, earlier holders are refused

      connection.setAutoCommit(true);
      long balance = computeBalance(connection); // slow work, outside any transaction

      connection.setAutoCommit(false);
      fence.pass(connection, lock);
      saveBalance(connection, balance);
      connection.commit();
    }
  }

  private long computeBalance(Connection connection) {
    long cents = SampleDatabase.readBalance(SampleDatabase.sqlOn(connection), "anna");
    afterRead.run();
    return cents + 1;
  }

  private static void saveBalance(Connection connection, long cents) {
    SampleDatabase.sqlOn(connection)
        .update("update balances set cents = ? where name = 'anna'", cents);
  }

  @Override
  public void close() {
    locks.close();
  }
}
