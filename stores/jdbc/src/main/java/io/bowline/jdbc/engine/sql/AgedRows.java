// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import static java.util.stream.Collectors.joining;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes rows that an index orders by age, and has the statements of a {@link Sweep} for them.
 * Times are milliseconds since 1970.
 *
 * @param keyColumns the primary key: one column, or a binary one and a number
 * @param scopeCondition a condition for the columns of the index before the time, and "and"; or
 *     empty
 * @param scopeValues the parameters of that condition
 * @param ownerColumns the columns that name the owner of a row
 * @param details further text columns that the deletion needs
 * @param customDeletion replaces the deletion by primary keys
 */
public record AgedRows(
    String table,
    List<String> keyColumns,
    Time timeColumn,
    String scopeCondition,
    List<Object> scopeValues,
    List<String> ownerColumns,
    List<String> details,
    @Nullable Deletion customDeletion) {

  /** A row with the values of its primary key. */
  public record Row(List<Object> keyValues, long timeMillis, String owner, List<String> details) {}

  /** Deletes the given rows if they are still expired, and returns how many it has deleted. */
  public interface Deletion {
    int delete(Transaction transaction, List<Row> rows, long expiry) throws SQLException;
  }

  /** A column with a timestamp, or with the number {@code offset + factor * milliseconds}. */
  public record Time(String column, long offset, long factor, boolean isTimestamp) {
    public static Time millisColumn(String column) {
      return scaledColumn(column, 0, 1);
    }

    public static Time scaledColumn(String column, long offset, long factor) {
      return new Time(column, offset, factor, false);
    }

    public static Time timestampColumn(String column) {
      return new Time(column, 0, 1, true);
    }

    private String selectExpression(Dialect dialect) {
      return isTimestamp ? dialect.toMillisSql(column) : column;
    }

    private String parameterExpression(Dialect dialect) {
      return isTimestamp ? dialect.toTimestampSql("?") : "?";
    }

    private long toColumnValue(long millis) {
      return offset + factor * millis;
    }

    /**
     * Converts a column value to milliseconds, rounded up, so that a row is never later than the
     * returned time.
     */
    private long toMillis(long value) {
      return -Math.floorDiv(offset - value, factor);
    }

    private String laterThanCondition(Dialect dialect) {
      return column + (factor < 0 ? " < " : " > ") + parameterExpression(dialect);
    }

    private String notLaterThanCondition(Dialect dialect) {
      return column + (factor < 0 ? " >= " : " <= ") + parameterExpression(dialect);
    }
  }

  /** All rows of a table. */
  public static AgedRows of(String table, Time time, String... key) {
    return new AgedRows(table, List.of(key), time, "", List.of(), List.of(), List.of(), null);
  }

  /** Returns a copy that covers only the rows that meet this condition. */
  public AgedRows where(String condition, Object... values) {
    return new AgedRows(
        table,
        keyColumns,
        timeColumn,
        condition + " and ",
        List.of(values),
        ownerColumns,
        details,
        customDeletion);
  }

  /** Returns a copy in which these columns name the owner of each row. */
  public AgedRows withOwnerColumns(String... columns) {
    return new AgedRows(
        table,
        keyColumns,
        timeColumn,
        scopeCondition,
        scopeValues,
        List.of(columns),
        details,
        customDeletion);
  }

  /** These columns are read as the details of each row. */
  public AgedRows alsoReading(String... columns) {
    return new AgedRows(
        table,
        keyColumns,
        timeColumn,
        scopeCondition,
        scopeValues,
        ownerColumns,
        List.of(columns),
        customDeletion);
  }

  public AgedRows withDeletion(Deletion other) {
    return new AgedRows(
        table, keyColumns, timeColumn, scopeCondition, scopeValues, ownerColumns, details, other);
  }

  /** Joins the names of an owner into one text, by a separator that no stored name contains. */
  public static String ownerKeyOf(String... names) {
    return Stream.of(names).map(RowKey::truncateName).collect(joining("\0"));
  }

  boolean hasOwners() {
    return !ownerColumns.isEmpty();
  }

  /** The oldest rows that are later than {@code after}, and not later than {@code expiry}. */
  List<Row> readOldest(Transaction transaction, long after, long expiry, int most)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    String query =
        "select %s, %s from %s where %s%s and %s order by %s.%s%s"
            .formatted(
                Stream.of(keyColumns, ownerColumns, details)
                    .flatMap(List::stream)
                    .collect(joining(", ")),
                timeColumn.selectExpression(dialect),
                table,
                scopeCondition,
                timeColumn.laterThanCondition(dialect),
                timeColumn.notLaterThanCondition(dialect),
                table,
                timeColumn.column,
                timeColumn.factor < 0 ? " desc" : "");
    List<Object> values = new ArrayList<>(scopeValues);
    values.addAll(List.of(timeColumn.toColumnValue(after), timeColumn.toColumnValue(expiry), most));
    return transaction.queryWithLimit(query, this::readRow, values.toArray());
  }

  private Row readRow(ResultSet row) throws SQLException {
    List<Object> values = new ArrayList<>(keyColumns.size());
    int column = 1;
    while (values.size() < keyColumns.size()) {
      values.add(row.getObject(column++));
    }
    String[] names = new String[ownerColumns.size()];
    for (int at = 0; at < names.length; at++) {
      names[at] = row.getString(column++);
    }
    List<String> texts = new ArrayList<>(details.size());
    while (texts.size() < details.size()) {
      texts.add(row.getString(column++));
    }
    return new Row(
        values, timeColumn.toMillis(row.getLong(column)), String.join("\0", names), texts);
  }

  /**
   * Claims a row until the transaction ends. Returns false if another transaction has claimed it.
   */
  boolean tryClaim(Transaction transaction, Row row) throws SQLException {
    return transaction.dialect().tryClaimRow(transaction, table, keyColumns, row.keyValues);
  }

  /**
   * Deletes the given rows if they are still expired. A row that was written again since it was
   * read has a later time, and stays.
   */
  public int deleteIfExpired(Transaction transaction, List<Row> rows, long expiry)
      throws SQLException {
    if (customDeletion != null) {
      return customDeletion.delete(transaction, rows, expiry);
    }
    Dialect dialect = transaction.dialect();
    // The planner must not prefer the index of this condition to the primary key.
    String expired =
        "case when " + timeColumn.notLaterThanCondition(dialect) + " then 1 else 0 end = 1";
    long bound = timeColumn.toColumnValue(expiry);
    if (keyColumns.size() == 1) {
      return dialect.deleteByKeys(
          transaction, table, keyColumns.get(0), keyColumnValues(rows, 0), expired, bound);
    }
    int deleted = 0;
    String condition = keyColumns.get(0) + " = ? and " + expired;
    for (Map.Entry<byte[], List<Row>> part : groupByFirstKeyColumn(rows).entrySet()) {
      List<Object> numbers = keyColumnValues(part.getValue(), 1);
      deleted +=
          dialect.deleteByKeys(
              transaction, table, keyColumns.get(1), numbers, condition, part.getKey(), bound);
    }
    return deleted;
  }

  private static List<Object> keyColumnValues(List<Row> rows, int column) {
    return rows.stream().map(row -> row.keyValues.get(column)).toList();
  }

  /** Groups rows by the binary first column of their key, in the order in which writers lock it. */
  public static Map<byte[], List<Row>> groupByFirstKeyColumn(List<Row> rows) {
    Comparator<byte[]> order = Arrays::compare;
    Map<byte[], List<Row>> parts = new TreeMap<>(order);
    for (Row row : rows) {
      parts.computeIfAbsent((byte[]) row.keyValues.get(0), first -> new ArrayList<>()).add(row);
    }
    return parts;
  }
}
