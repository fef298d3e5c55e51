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

  /**
   * Works in a transaction that has no isolation level yet.
   *
   * @param setIsolationLevelSql the statement that sets it, which must precede all others
   */
  void in(Connection connection, String setIsolationLevelSql) throws Exception;
}
