// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.List;
import java.util.Optional;

/**
 * How a database takes the last statements of a transaction and its commit as one. None of them
 * runs after one that has failed.
 */
public interface ScriptSyntax {
  /** The statement that limits the time of the following ones, but not that of the commit. */
  default List<String> limitTime(int seconds) {
    return List.of();
  }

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

  /** The statements as one text. */
  String join(List<String> statements);
}
