// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * A table that a store needs.
 *
 * @param columns the columns that the store uses, with commas
 * @param script creates it
 */
public record RequiredTable(String name, String columns, SchemaScript script) {
  private static final String SCRIPT_LOCATION_ADVICE =
      ", which lies in the jar of bowline-store-jdbc, or, in development,"
          + " JdbcSchema.of(dataSource).create(). If the table exists, check the database and"
          + " schema of the connection, on PostgreSQL its search_path";

  /** Describes a table that the script {@code schema} creates. */
  public RequiredTable(String name, String columns) {
    this(name, columns, SchemaScript.SCHEMA);
  }

  /**
   * Checks that the table exists and has its columns.
   *
   * @throws UnreadableTable if not; it names the statements to run, or the rights to grant
   */
  public void requireReadable(Connection connection, Dialect dialect) throws SQLException {
    String question = "select " + columns + " from " + name + " where 1 = 0";
    try (Statement statement = connection.createStatement()) {
      statement.executeQuery(question).close();
    } catch (SQLException failure) {
      if (!String.valueOf(failure.getSQLState()).startsWith("42")
          || dialect.errors().isUnableToWrite(failure)) {
        throw failure; // the failure is not about the table
      }
      boolean denied = SqlFailureClassifier.isAccessDenied(failure);
      String advice =
          denied
              ? "grant the rights that docs/internals/rights.md lists"
              : "run the statements of " + script.resourceName(dialect);
      String elsewhere =
          SqlFailureClassifier.isMissingTable(failure) && connection.getAutoCommit()
              ? TablesInOtherSchemas.describeWhereTableIs(connection, dialect, name)
              : "";
      String message =
          "Table %s with columns %s cannot be read at %s (%s): %s"
              .formatted(
                  name,
                  columns,
                  JdbcUrlRedactor.of(connection),
                  failure.getMessage(),
                  elsewhere + advice);
      throw new UnreadableTable(
          denied
              ? message + ". At most these are needed: " + grantOfAllRights()
              : message + SCRIPT_LOCATION_ADVICE,
          name,
          advice,
          SqlFailureClassifier.isMissingTable(failure),
          failure);
    }
  }

  /**
   * Fails unless the account may select, insert and update. Changes no row: each database checks
   * the rights of a statement before it looks for rows.
   */
  public int tryWriting(Transaction transaction) throws SQLException {
    String written = columns.replaceFirst("^id, ", ""); // only the database may write that one
    return transaction.update(
            "insert into %1$s (%2$s) select %2$s from %1$s where %3$s"
                .formatted(name, written, noRowCondition()))
        + transaction.update(
            "update %1$s set %2$s = %2$s where %3$s"
                .formatted(name, written.split(",", 2)[0], noRowCondition()));
  }

  /** Fails unless the account may delete. Changes no row. */
  public int tryDeleting(Transaction transaction) throws SQLException {
    return transaction.update("delete from %s where %s".formatted(name, noRowCondition()));
  }

  /** The first column begins the primary key. MySQL can take "id is null" for the newest row. */
  private String noRowCondition() {
    String first = columns.split(",", 2)[0];
    return first.equals("id") ? "id = 0 and id < 0" : first + " is null";
  }

  /** The statement that gives an account all rights on the table, for error messages. */
  public String grantOfAllRights() {
    return "grant select, insert, update, delete on " + name + " to ACCOUNT;";
  }

  /** Whether the table exists, and is not hidden from the account. */
  public boolean isReadable(Transaction transaction) throws SQLException {
    String question = transaction.dialect().tableIsReadableQuery();
    return transaction.queryFirst(question, row -> row.getBoolean(1), name).orElse(false);
  }
}
