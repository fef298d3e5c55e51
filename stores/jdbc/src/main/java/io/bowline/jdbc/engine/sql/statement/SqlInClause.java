// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Lists of ids for {@code in (…)}, padded to few different lengths, so that the database can reuse
 * its plans.
 */
public final class SqlInClause {
  /** The most ids in one statement. */
  private static final int MAX_IDS_PER_UPDATE = 1_024;

  /** The most ids in one query. Sessions on MariaDB and MySQL often select at most 1,000 rows. */
  public static final int MAX_IDS_PER_QUERY = 512;

  private SqlInClause() {}

  /** Splits a list into parts of this size. */
  public static <T> List<List<T>> partition(List<T> all, int partSize) {
    List<List<T>> parts = new ArrayList<>();
    for (int from = 0; from < all.size(); from += partSize) {
      parts.add(all.subList(from, Math.min(all.size(), from + partSize)));
    }
    return parts;
  }

  /**
   * Returns the length to which a list of ids is padded: its size, rounded up to a power of two.
   */
  public static int sizeRoundedUpToPowerOfTwo(List<?> ids) {
    return Math.max(1, Integer.highestOneBit(2 * ids.size() - 1));
  }

  /**
   * Runs a statement for all ids, in parts: {@code %s} stands for the ids, which follow the other
   * parameters. Returns how many rows it changed.
   */
  public static int updateInParts(
      StatementRunner transaction, String sql, List<?> ids, Object... leadingValues)
      throws SQLException {
    int changed = 0;
    for (List<?> some : partition(ids, MAX_IDS_PER_UPDATE)) {
      changed += transaction.update(withPlaceholders(sql, some), bindValues(leadingValues, some));
    }
    return changed;
  }

  /**
   * Runs a query for all ids, in parts: {@code %s} stands for the ids, which follow the other
   * parameters.
   */
  public static <T> List<T> queryInParts(
      StatementRunner transaction,
      String query,
      RowReader<T> reader,
      List<?> ids,
      Object... leadingValues)
      throws SQLException {
    List<T> all = new ArrayList<>(ids.size());
    for (List<?> some : partition(ids, MAX_IDS_PER_QUERY)) {
      all.addAll(
          transaction.queryList(
              withPlaceholders(query, some), reader, bindValues(leadingValues, some)));
    }
    return all;
  }

  private static String withPlaceholders(String sql, List<?> ids) {
    return sql.formatted("?" + ", ?".repeat(sizeRoundedUpToPowerOfTwo(ids) - 1));
  }

  /** The leading parameters followed by the ids, with the last id repeated as padding. */
  private static Object[] bindValues(Object[] leadingValues, List<?> ids) {
    Object[] values =
        Arrays.copyOf(leadingValues, leadingValues.length + sizeRoundedUpToPowerOfTwo(ids));
    for (int i = leadingValues.length; i < values.length; i++) {
      values[i] = ids.get(Math.min(i - leadingValues.length, ids.size() - 1));
    }
    return values;
  }
}
