// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A statement without parameters, mostly a setting, that can share the round trip of a
 * transaction's next statement.
 *
 * @param sql the statement as it is sent if it is merged with no other
 * @param columns the columns of a query without a table that has the same effect; null if there is
 *     no such query
 */
record SetupStatement(String sql, @Nullable String columns) {
  /** A statement that cannot be merged. */
  static SetupStatement command(String sql) {
    return new SetupStatement(sql, null);
  }

  /** A query without a table. */
  static SetupStatement select(String columns) {
    return new SetupStatement("select " + columns, columns);
  }

  /**
   * One query that does the work of this statement and then of the next; empty if they must stay
   * two. The columns of this statement keep their positions.
   */
  Optional<SetupStatement> mergedWith(SetupStatement next) {
    return columns == null || next.columns == null
        ? Optional.empty()
        : Optional.of(select(columns + ", " + next.columns));
  }
}
