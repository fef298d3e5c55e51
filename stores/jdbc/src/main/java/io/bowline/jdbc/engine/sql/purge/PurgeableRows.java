// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.purge;

import static java.util.stream.Collectors.joining;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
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
 * Describes rows that an index orders by age, and has the statements of a {@link ExpiredRowSweeper}
 * for them. Times are milliseconds since 1970.
 *
 * @param primaryKeyColumns the primary key: one column, or a binary one and a number
 * @param scopeCondition a condition for the columns of the index before the time, and "and"; or
 *     empty
 * @param scopeConditionParameters the parameters of that condition
 * @param ownerColumns the columns that name the owner of a row
 * @param extraColumns further text columns that the deletion needs
 * @param customDeletion replaces the deletion by primary keys
 */
public record PurgeableRows(
    String table,
    List<String> primaryKeyColumns,
    TimeColumn timeColumn,
    String scopeCondition,
    List<Object> scopeConditionParameters,
    List<String> ownerColumns,
    List<String> extraColumns,
    @Nullable RowDeleter customDeletion) {

  /** A row with the values of its primary key. */
  public record ExpiredRow(
      List<Object> primaryKeyValues,
      long timeMillis,
      String owner,
      List<String> extraColumnValues) {}

  /** Deletes the given rows if they are still expired, and returns how many it has deleted. */
  public interface RowDeleter {
    int delete(Transaction transaction, List<ExpiredRow> rows, long cutoffMillis)
        throws SQLException;
  }

  /**
   * A column with a timestamp, or with the number {@code offset + unitsPerMilli * milliseconds}.
   */
  public record TimeColumn(String column, long offset, long unitsPerMilli, boolean isTimestamp) {
    public static TimeColumn millisColumn(String column) {
      return scaledColumn(column, 0, 1);
    }

    public static TimeColumn scaledColumn(String column, long offset, long unitsPerMilli) {
      return new TimeColumn(column, offset, unitsPerMilli, false);
    }

    public static TimeColumn timestampColumn(String column) {
      return new TimeColumn(column, 0, 1, true);
    }

    private String selectExpression(Dialect dialect) {
      return isTimestamp ? dialect.toMillisSql(column) : column;
    }

    private String parameterExpression(Dialect dialect) {
      return isTimestamp ? dialect.toTimestampSql("?") : "?";
    }

    private long toColumnValue(long millis) {
      return offset + unitsPerMilli * millis;
    }

    /**
     * Converts a column value to milliseconds, rounded up, so that a row is never later than the
     * returned time.
     */
    private long toMillis(long value) {
      return -Math.floorDiv(offset - value, unitsPerMilli);
    }

    private String laterThanCondition(Dialect dialect) {
      return column + (unitsPerMilli < 0 ? " < " : " > ") + parameterExpression(dialect);
    }

    private String notLaterThanCondition(Dialect dialect) {
      return column + (unitsPerMilli < 0 ? " >= " : " <= ") + parameterExpression(dialect);
    }
  }

  /** Describes all rows of a table for the purge, by their time column and primary key. */
  public static PurgeableRows of(String table, TimeColumn time, String... keyColumnNames) {
    return new PurgeableRows(
        table, List.of(keyColumnNames), time, "", List.of(), List.of(), List.of(), null);
  }

  /** Returns a copy that covers only the rows that meet this condition. */
  public PurgeableRows where(String condition, Object... values) {
    return new PurgeableRows(
        table,
        primaryKeyColumns,
        timeColumn,
        condition + " and ",
        List.of(values),
        ownerColumns,
        extraColumns,
        customDeletion);
  }

  /**
   * Returns a copy in which these columns name the owner of each row, such as its topic and group.
   * A purge deletes only the rows of the owners that it serves.
   */
  public PurgeableRows withOwnerColumns(String... columns) {
    return new PurgeableRows(
        table,
        primaryKeyColumns,
        timeColumn,
        scopeCondition,
        scopeConditionParameters,
        List.of(columns),
        extraColumns,
        customDeletion);
  }

  /** Returns a copy that also reads these columns of each row, for its deletion. */
  public PurgeableRows withExtraColumns(String... columns) {
    return new PurgeableRows(
        table,
        primaryKeyColumns,
        timeColumn,
        scopeCondition,
        scopeConditionParameters,
        ownerColumns,
        List.of(columns),
        customDeletion);
  }

  public PurgeableRows withDeletion(RowDeleter deletion) {
    return new PurgeableRows(
        table,
        primaryKeyColumns,
        timeColumn,
        scopeCondition,
        scopeConditionParameters,
        ownerColumns,
        extraColumns,
        deletion);
  }

  /**
   * Joins the names that identify a row's owner, such as topic and group, into one text, by a
   * separator that no stored name contains.
   */
  public static String ownerKeyOf(String... names) {
    return Stream.of(names).map(RowKey::truncateName).collect(joining("\0"));
  }

  boolean hasOwnerColumns() {
    return !ownerColumns.isEmpty();
  }

  /**
   * The oldest rows that are later than {@code afterMillis}, and not later than {@code
   * cutoffMillis}.
   */
  List<ExpiredRow> readOldest(
      Transaction transaction, long afterMillis, long cutoffMillis, int maxRows)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    String query =
        "select %s, %s from %s where %s%s and %s order by %s.%s%s"
            .formatted(
                Stream.of(primaryKeyColumns, ownerColumns, extraColumns)
                    .flatMap(List::stream)
                    .collect(joining(", ")),
                timeColumn.selectExpression(dialect),
                table,
                scopeCondition,
                timeColumn.laterThanCondition(dialect),
                timeColumn.notLaterThanCondition(dialect),
                table,
                timeColumn.column,
                timeColumn.unitsPerMilli < 0 ? " desc" : "");
    List<Object> values = new ArrayList<>(scopeConditionParameters);
    values.addAll(
        List.of(
            timeColumn.toColumnValue(afterMillis),
            timeColumn.toColumnValue(cutoffMillis),
            maxRows));
    return transaction.queryWithLimit(query, this::readRow, values.toArray());
  }

  private ExpiredRow readRow(ResultSet row) throws SQLException {
    List<Object> values = new ArrayList<>(primaryKeyColumns.size());
    int column = 1;
    while (values.size() < primaryKeyColumns.size()) {
      values.add(row.getObject(column++));
    }
    String[] names = new String[ownerColumns.size()];
    for (int at = 0; at < names.length; at++) {
      names[at] = row.getString(column++);
    }
    List<String> texts = new ArrayList<>(extraColumns.size());
    while (texts.size() < extraColumns.size()) {
      texts.add(row.getString(column++));
    }
    return new ExpiredRow(
        values, timeColumn.toMillis(row.getLong(column)), String.join("\0", names), texts);
  }

  /**
   * Locks a row against other purges until the transaction ends. Returns false if another
   * transaction has locked it.
   */
  boolean tryLockRow(Transaction transaction, ExpiredRow row) throws SQLException {
    return transaction
        .dialect()
        .tryLockRow(transaction, table, primaryKeyColumns, row.primaryKeyValues);
  }

  /**
   * Deletes the given rows if they are still expired. A row that was written again since it was
   * read has a later time, and stays.
   */
  public int deleteIfExpired(Transaction transaction, List<ExpiredRow> rows, long cutoffMillis)
      throws SQLException {
    if (customDeletion != null) {
      return customDeletion.delete(transaction, rows, cutoffMillis);
    }
    Dialect dialect = transaction.dialect();
    // The planner must not prefer the index of this condition to the primary key.
    String expired =
        "case when " + timeColumn.notLaterThanCondition(dialect) + " then 1 else 0 end = 1";
    long bound = timeColumn.toColumnValue(cutoffMillis);
    if (primaryKeyColumns.size() == 1) {
      return dialect.deleteByKeys(
          transaction, table, primaryKeyColumns.get(0), keyColumnValues(rows, 0), expired, bound);
    }
    int deleted = 0;
    String condition = primaryKeyColumns.get(0) + " = ? and " + expired;
    for (Map.Entry<byte[], List<ExpiredRow>> part : groupByFirstKeyColumn(rows).entrySet()) {
      List<Object> numbers = keyColumnValues(part.getValue(), 1);
      deleted +=
          dialect.deleteByKeys(
              transaction,
              table,
              primaryKeyColumns.get(1),
              numbers,
              condition,
              part.getKey(),
              bound);
    }
    return deleted;
  }

  private static List<Object> keyColumnValues(List<ExpiredRow> rows, int column) {
    return rows.stream().map(row -> row.primaryKeyValues.get(column)).toList();
  }

  /** Groups rows by the binary first column of their key, in the order in which writers lock it. */
  public static Map<byte[], List<ExpiredRow>> groupByFirstKeyColumn(List<ExpiredRow> rows) {
    Comparator<byte[]> order = Arrays::compare;
    Map<byte[], List<ExpiredRow>> parts = new TreeMap<>(order);
    for (ExpiredRow row : rows) {
      parts
          .computeIfAbsent((byte[]) row.primaryKeyValues.getFirst(), _ -> new ArrayList<>())
          .add(row);
    }
    return parts;
  }
}
