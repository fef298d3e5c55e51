// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import java.sql.Connection;

/**
 * Work of a transaction manager that can set the isolation level itself, in the round trip of its
 * first statement.
 */
public interface IsolationSettingWork {
  /** Records the level of the transaction, before the work runs. Asking may take a round trip. */
  void recordIsolationLevel(int level);

  /** Whether it knows its database to be MariaDB or MySQL. Once true, that stays so. */
  boolean canLowerToReadCommitted();

  /**
   * Works at READ COMMITTED in a transaction that has run no statement yet, and leaves the level of
   * the session alone. Only if {@link #canLowerToReadCommitted}.
   *
   * @throws io.bowline.jdbc.engine.sql.dialect.TransactionAlreadyOpen if a statement has run
   */
  void inAtReadCommitted(Connection connection) throws Exception;

  /**
   * Works in a transaction that has no isolation level yet.
   *
   * @param setIsolationLevelSql the statement that sets it, which must precede all others
   */
  void in(Connection connection, String setIsolationLevelSql) throws Exception;
}
