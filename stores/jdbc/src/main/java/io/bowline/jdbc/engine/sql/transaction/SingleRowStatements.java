// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.statement.RowReader;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Runs statements that each find one row by its primary key. They need not share a transaction, so
 * a change must repeat in its condition what was read before. For one thread.
 */
public interface SingleRowStatements {
  Dialect dialect();

  /** Runs a statement, and returns how many rows it changed. */
  int update(String sql, Object... values) throws SQLException;

  /** Runs an insert; false if a row with its key exists. */
  boolean insertIfAbsent(String insert, Object... values) throws SQLException;

  /** The first row of a query, which has no locking clause. */
  <T> Optional<T> queryFirst(String query, RowReader<T> reader, Object... values)
      throws SQLException;

  /** Has the commit of the following changes wait for the disk. */
  void requireDurableCommit() throws SQLException;
}
