// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rows for table {@code bowline_inbox}, as {@link Dialect#insertAbsentAndReturnKeys} takes them.
 *
 * @param writer the {@code id} of the transaction
 * @param rows with distinct keys, in the order in which they must be locked
 */
public record InboxInsertBatch(byte[] groupKey, String group, long writer, List<Row> rows) {
  /** The most rows of one statement, whose parameters databases limit to 65,535. */
  public static final int MAX_ROWS_PER_STATEMENT = 8_000;

  public static final String COLUMNS =
      "message_key, group_key, topic, group_name, message_id, source, appended_at, written_by,"
          + " done_at";

  /**
   * The placeholders for the {@link #parametersOf} a row, which are all its columns but the last.
   */
  public static final String PLACEHOLDERS = "?, ?, ?, ?, ?, ?, ?, ?";

  public static final String INTO_CLAUSE = " into bowline_inbox (" + COLUMNS + ") ";

  /** The row of one message. */
  public record Row(
      byte[] key,
      String topic,
      String messageId,
      @Nullable String source,
      @Nullable Long appendedAtMillis) {}

  /** Formats a row key as hexadecimal text, so that sets can compare it. */
  public static String toHex(byte[] key) {
    return HexFormat.of().formatHex(key);
  }

  public Set<String> hexKeys() {
    return rows.stream().map(row -> toHex(row.key)).collect(Collectors.toSet());
  }

  /** A list of values for {@link #parameters}, with this expression for the time. */
  public String valuesClause(String timeExpression) {
    String row = "(" + PLACEHOLDERS + ", " + timeExpression + ")";
    return "values " + String.join(", ", Collections.nCopies(rows.size(), row));
  }

  public Object[] parameters() {
    return rows.stream().flatMap(row -> Stream.of(parametersOf(row))).toArray();
  }

  public @Nullable Object[] parametersOf(Row row) {
    return new Object[] {
      row.key, groupKey, row.topic, group, row.messageId, row.source, row.appendedAtMillis, writer
    };
  }
}
