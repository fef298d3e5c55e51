// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.SQLException;

/** Statements that a {@link ConnectionWatch} keeps in memory until its connection is used. */
public interface StagedWrite {
  /** Sends them, since other code is about to use the connection. */
  void send() throws SQLException;

  /**
   * Sends them, since the commit is next.
   *
   * @return whether they have taken the commit along
   */
  default boolean sendAtCommit() throws SQLException {
    send();
    return false;
  }

  /** Whether a statement with this SQL may be prepared and run ahead of them. */
  default boolean mayFollow(String sql) {
    return false;
  }

  /** Reports a rollback, which would have removed what they write. */
  default void drop() {}
}
