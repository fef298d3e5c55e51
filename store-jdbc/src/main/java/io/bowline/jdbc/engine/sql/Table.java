// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * A table that a store needs.
 *
 * @param columns the columns that the store uses, with commas
 * @param script creates it
 */
public record Table(String name, String columns, Script script) {
  /** A table of the first release. */
  public Table(String name, String columns) {
    this(name, columns, Script.SCHEMA);
  }

  /**
   * Checks that the table exists and has its columns.
   *
   * @throws IllegalStateException if not; it names the statements to run
   */
  public void check(Connection connection, Dialect dialect) throws SQLException {
    String question = "select " + columns + " from " + name + " where 1 = 0";
    try (Statement statement = connection.createStatement()) {
      statement.executeQuery(question).close();
    } catch (SQLException failure) {
      if (!String.valueOf(failure.getSQLState()).startsWith("42")) {
        throw failure; // the failure is not about the table
      }
      throw new IllegalStateException(
          "Table %s with columns %s cannot be read at %s (%s): run the statements of %s, which lies"
                  .formatted(
                      name,
                      columns,
                      RedactedAddress.of(connection),
                      failure.getMessage(),
                      script.file(dialect))
              + " in the jar of bowline-store-jdbc, or, in development,"
              + " JdbcSchema.of(dataSource).create()",
          failure);
    }
  }

  /** Whether the table exists, and is not hidden from the account. */
  public boolean isReadable(Transaction transaction) throws SQLException {
    String question = transaction.dialect().tableIsReadable();
    return transaction.first(question, row -> row.getBoolean(1), name).orElse(false);
  }
}
