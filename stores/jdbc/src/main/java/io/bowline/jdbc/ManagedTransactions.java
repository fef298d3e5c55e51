// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.sql.Connection;
import java.time.Duration;

/**
 * A transaction manager, such as Spring's, that begins and ends the transactions of a {@link
 * JdbcInbox} or a {@link JdbcOutbox}. Everything that is done through this manager is part of them.
 * Thread-safe.
 *
 * <p>Bowline has {@link JakartaTransactions}, and {@code SpringTransactions} in its starter. Test
 * any other implementation with the testkit's {@code ManagedTransactionsConformance}.
 */
public interface ManagedTransactions {

  /** Work in a transaction. */
  @FunctionalInterface
  interface Work {
    /**
     * Works with the connection of the transaction, and neither commits nor closes it.
     *
     * @throws Exception to roll the transaction back
     */
    void in(Connection connection) throws Exception;
  }

  /**
   * Runs work in a transaction and commits it; if the work throws, the transaction is rolled back.
   * For an inbox it is a new transaction, at READ COMMITTED or a stricter level.
   *
   * @param networkTimeout how long the network may be silent, where the driver can limit that
   * @throws Exception what the work threw, or the failure of the manager. If the database failed,
   *     its {@link java.sql.SQLException} is the exception or one of its causes
   */
  void run(Duration networkTimeout, Work work) throws Exception;

  /**
   * Whether {@link #run} is known to roll back after every exception, and to throw whenever it has
   * not committed. The default is false: checked exceptions of the work are then wrapped in
   * unchecked ones, and an inbox reads its row again in a second transaction before a message is
   * acknowledged. Return true once the implementation passes the testkit's {@code
   * ManagedTransactionsConformance}.
   */
  default boolean isConformant() {
    return false;
  }

  /**
   * Called by work, with a check that the transaction is still intact, which also sends its held
   * messages. A manager that runs callbacks before its commit, or has joined a transaction of the
   * caller, should run the check just before the real commit, and roll back if it throws. By
   * default it is run at once.
   *
   * @param connection that of the transaction
   * @throws Exception what the check threw, if it is run at once
   */
  default void beforeCommit(Connection connection, Work check) throws Exception {
    check.in(connection);
  }

  /**
   * Called by work that is about to throw, with a step that aborts the connection because its
   * server can only read. A manager should run it after the rollback and before it releases the
   * connection. By default it is run at once, so that the rollback fails.
   */
  default void afterRollback(Runnable step) {
    step.run();
  }

  /**
   * Called by work as its last action, with a step that restores the session's idle limit on
   * MariaDB and MySQL. A manager should run it after the commit or rollback, and before it releases
   * the connection. By default it is run at once, so that a node which vanishes just before its
   * commit keeps its locks until the server's own limit.
   */
  default void afterCompletion(Runnable step) {
    step.run();
  }
}
