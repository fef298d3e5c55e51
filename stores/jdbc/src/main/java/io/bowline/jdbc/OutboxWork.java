// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import java.sql.Connection;

/** The work of a transaction of {@link JdbcOutbox#inTransaction}. */
@FunctionalInterface
public interface OutboxWork<T> {
  /**
   * Changes business data and appends messages about it. Neither commits nor closes the connection.
   *
   * @throws Exception to roll everything back
   */
  T in(Connection connection) throws Exception;
}
