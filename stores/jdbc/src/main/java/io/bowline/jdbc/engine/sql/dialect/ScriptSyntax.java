// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.List;
import java.util.Optional;

/**
 * How a database takes the last statements of a transaction and its commit as one. None of them
 * runs after one that has failed.
 */
public interface ScriptSyntax {
  /** The SQL state of a script that has run all its statements, and has left the commit open. */
  String COMMIT_LEFT_SQL_STATE = "45B02";

  /**
   * The first statements. They limit the time of the following ones, but not that of the commit.
   */
  List<String> limitTime(int seconds);

  /**
   * The statements that commit. After a long wait they must not, if the caller has gone meanwhile:
   * it has seen a failure, and has not found its change.
   */
  List<String> commit();

  /** An insert that waits for a lock at most this long, where {@link #limitTime} cannot say so. */
  default String limitLockWait(String insert, int seconds) {
    return insert;
  }

  /** The statement that turns auto-commit on; none if the driver does that without a round trip. */
  default List<String> enableAutoCommit() {
    return List.of();
  }

  /** The statement that fails with this SQL state unless a condition holds; empty if none does. */
  default Optional<String> failUnless(String condition, String sqlState) {
    return Optional.empty();
  }

  /** Whether a query or a change of the application can be part of a script. */
  default boolean runsAsByItself(String sql) {
    return true;
  }

  /** The statements as one text. */
  String join(List<String> statements);
}
