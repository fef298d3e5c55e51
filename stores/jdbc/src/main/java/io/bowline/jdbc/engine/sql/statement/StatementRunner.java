// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import java.sql.Array;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Runs statements in one open transaction, each with a time limit. For one thread. */
public interface StatementRunner {
  /** Runs a statement, and returns how many rows it changed. */
  int update(String sql, Object... values) throws SQLException;

  /** Runs an insert; false if a row with its key exists, which does not end the transaction. */
  boolean insertIfAbsent(String insert, Object... values) throws SQLException;

  /** All rows of a query, in a list that the caller may change. */
  <T> List<T> queryList(String query, RowReader<T> reader, Object... values) throws SQLException;

  /** The first row of a query. */
  <T> Optional<T> queryFirst(String query, RowReader<T> reader, Object... values)
      throws SQLException;

  /** The number in the first row and column of a query; 0 without a row, and for SQL's null. */
  long queryLong(String query, Object... values) throws SQLException;

  /** A query that locks its rows, and leaves out those that another transaction has locked. */
  String forUpdateSkipLocked(String query) throws SQLException;

  /**
   * A query by primary keys that starts no snapshot, since it locks its rows where a plain read
   * would. It is for rows that exist, and that the transaction has already locked or guards.
   */
  String selectWithoutSnapshotSql(String columns, String table, String condition)
      throws SQLException;

  /** A parameter that is an array of texts, one for each item. */
  <T> Array toTextArray(List<T> items, Function<T, String> text) throws SQLException;

  /** Whether the next insert should name the server, if it can without a further round trip. */
  boolean awaitsServerNameFromInsert();

  void recordServerName(String name);

  DatabaseMetaData metaData() throws SQLException;

  /** Whether Druid's SQL firewall checks the statements. */
  boolean hasSqlFirewall() throws SQLException;
}
