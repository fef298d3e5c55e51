// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The first statements of a transaction, which a {@link ConnectionWatch} keeps until its use. */
public interface StagedOpening {
  /** Whether they could ever take a statement with this SQL along. */
  boolean canPrecede(String sql);

  /**
   * Sends them, since other code is about to use the connection.
   *
   * @param first the statement that is about to run, if they may take it along
   * @throws SQLException if the connection must not be used. It is then called again at each use
   */
  void send(@Nullable FirstStatement first) throws SQLException;

  /** Reports a statement that they have not taken along, and that has succeeded by itself. */
  void recordSuccess(String sql, boolean returnsRows);
}
