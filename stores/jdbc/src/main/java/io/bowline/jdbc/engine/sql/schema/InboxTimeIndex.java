// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.jdbc.engine.sql.dialect.InboxInsertBatch;
import io.bowline.jdbc.engine.sql.statement.RowReader;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.SQLException;
import java.util.List;

/**
 * Finds rows of {@code bowline_inbox} on PostgreSQL, where an operator may replace the primary key
 * by the index of {@code index-inbox-by-time-postgresql.sql}. That index begins with a prefix of
 * the message's id, so a statement that names only the key would scan the table. The statements
 * here can use either index.
 */
public final class InboxTimeIndex {
  /** The columns of the index. */
  public static final String COLUMNS = indexedIdPrefixSql("message_id") + ", message_key";

  /** A position in the index. Its parameters are the id and the key of a row. */
  public static final String INDEX_POSITION_PLACEHOLDERS = indexedIdPrefixSql("?") + ", ?";

  private static final String INDEX_EXISTS_QUERY =
      "select count(to_regclass('bowline_inbox_by_time'))";

  /**
   * What locates a row in either index.
   *
   * @param messageId its {@code message_id}, or another one with the same base id
   */
  public record RowLocator(byte[] rowKey, String messageId) {}

  private InboxTimeIndex() {}

  /**
   * An SQL expression for the indexed prefix of a message id. The prefix ends before the suffix of
   * a derived id, so all messages with one row key have the same prefix.
   */
  private static String indexedIdPrefixSql(String idExpression) {
    return "left(split_part(" + idExpression + ", '~', 1), 8) collate \"C\"";
  }

  /** Whether the table has the index. Each call asks the database. */
  public static boolean exists(Transaction transaction) throws SQLException {
    return transaction.dialect().equals(Dialects.POSTGRESQL)
        && transaction.queryLong(INDEX_EXISTS_QUERY) > 0;
  }

  /** Reads columns of those of these rows that exist, on any database and with either index. */
  public static <T> List<T> read(
      Transaction transaction, String columns, RowReader<T> reader, List<RowLocator> rows)
      throws SQLException {
    if (rows.isEmpty()) {
      return List.of();
    }
    String select = "select " + columns + " from bowline_inbox where ";
    List<byte[]> keys = rows.stream().map(RowLocator::rowKey).toList();
    if (!transaction.dialect().equals(Dialects.POSTGRESQL)) {
      return SqlInClause.queryInParts(transaction, select + "message_key in (%s)", reader, keys);
    }
    String id = rows.getFirst().messageId;
    if (rows.stream().allMatch(row -> row.messageId.equals(id))) {
      // The server reuses this query's plan.
      String ofId =
          indexedIdPrefixSql("message_id")
              + " = "
              + indexedIdPrefixSql("?")
              + " and message_key in (%s)";
      return SqlInClause.queryInParts(transaction, select + ofId, reader, keys, id);
    }
    return transaction.queryList(
        lookUpEachRowSql(columns),
        reader,
        transaction.toTextArray(keys, InboxInsertBatch::toHex),
        transaction.toTextArray(rows, RowLocator::messageId));
  }

  /**
   * Deletes those of these rows that were written up to this time, and returns their number. Only
   * for a table on which the index {@link #exists}.
   */
  public static int delete(Transaction transaction, List<RowLocator> rows, long upToMillis)
      throws SQLException {
    String found = lookUpEachRowSql("ctid as place, done_at") + " where done_at <= ?";
    return transaction.update(
        "delete from bowline_inbox where ctid = any (array(select place from (" + found + ") x))",
        transaction.toTextArray(rows, row -> InboxInsertBatch.toHex(row.rowKey)),
        transaction.toTextArray(rows, RowLocator::messageId),
        upToMillis);
  }

  /**
   * A query that looks up each inbox row in the index. Its {@code limit 1} keeps the planner from
   * turning the lookups into a join with the whole table.
   */
  private static String lookUpEachRowSql(String columns) {
    return ("select f.* from unnest(cast(? as text[]), cast(? as text[])) as r (k, i),"
            + " lateral (select %s from bowline_inbox"
            + " where (%s) = (%s, decode(k, 'hex')) limit 1) f")
        .formatted(columns, COLUMNS, indexedIdPrefixSql("i"));
  }
}
