// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Is asked before the calls of the code that has been given one view of a watched connection, and
 * may refuse them. By default it allows all.
 */
public interface ConnectionGuard {
  ConnectionGuard NONE = new ConnectionGuard() {};

  /** Whether the view, and everything obtained from it, has stopped working. */
  default boolean isInvalidated() {
    return false;
  }

  /** Whether the code must leave the connection and the end of its transaction to Bowline. */
  default boolean isLentToHandler() {
    return false;
  }

  /** Called before a method that is not for a handler, such as {@code close}. */
  default void refuseForHandler(String method) {}

  /** The isolation level that the code is shown. */
  default int isolationLevel(Connection connection) throws SQLException {
    return connection.getTransactionIsolation();
  }

  /** What {@code unwrap} returns for a type of Bowline; null for any other. */
  default @Nullable Object findPart(Class<?> type) {
    return null;
  }

  /** Called before the code gets an object of the pool or the driver. */
  default void beforeUnwrap() throws SQLException {}

  /** Called before this text is prepared, added to a batch or executed. */
  default void inspectSql(String sql) throws SQLException {}

  default void beforeExecution(String sql) throws SQLException {}

  default void beforeBatch() throws SQLException {}

  default void beforeCommit() throws SQLException {}

  default void beforeRollback() throws SQLException {}

  default void beforeSavepoint() throws SQLException {}

  default void afterRollbackToSavepoint() {}

  default void onCallFailed(SQLException failure) {}
}
