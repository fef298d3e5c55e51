// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.SQLException;

/** What is known about sending several statements and a commit as one. Thread-safe. */
public interface ScriptSupport {
  /** Whether the way to the database is known to accept that. Does not wait for a trial. */
  boolean isAccepted();

  /** Whether the connections are in auto-commit mode outside transactions. */
  boolean returnsToAutoCommit();

  /** Reports the failure of a script. If its form may be the cause, no further one follows. */
  void recordFailure(SQLException failure);
}
