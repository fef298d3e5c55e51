// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rows for table {@code bowline_inbox}, as {@link Dialect#insertAbsentAndReturnKeys} takes them.
 *
 * @param rows with distinct keys, in the order in which they must be locked
 */
public record InboxInsertBatch(byte[] groupKey, String group, List<Row> rows) {
  /** The most rows of one statement, whose parameters databases limit to 65,535. */
  public static final int MAX_ROWS_PER_STATEMENT = 10_000;

  public static final String COLUMNS =
      "message_key, group_key, topic, group_name, message_id, done_at";

  public static final String INTO_CLAUSE = " into bowline_inbox (" + COLUMNS + ") ";

  /** The row of one message. */
  public record Row(byte[] key, String topic, String messageId) {}

  /** Formats a row key as hexadecimal text, so that sets can compare it. */
  public static String toHex(byte[] key) {
    return HexFormat.of().formatHex(key);
  }

  public Set<String> hexKeys() {
    return rows.stream().map(row -> toHex(row.key)).collect(Collectors.toSet());
  }

  /** A list of values for {@link #parameters}, with this expression for the time. */
  public String valuesClause(String timeExpression) {
    String row = "(?, ?, ?, ?, ?, " + timeExpression + ")";
    return "values " + String.join(", ", Collections.nCopies(rows.size(), row));
  }

  public Object[] parameters() {
    return rows.stream()
        .flatMap(row -> Stream.<Object>of(row.key, groupKey, row.topic, group, row.messageId))
        .toArray();
  }
}
