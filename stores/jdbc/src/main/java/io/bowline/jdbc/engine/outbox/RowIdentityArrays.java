// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * Rows with the ids of their messages, as two array parameters. A database assigns the id of a row
 * again after a restore, a failover or a truncation, so only both ids together identify a message.
 */
final class RowIdentityArrays {
  /**
   * The condition that a row is among the added ones, with {@link #rowIds} and {@link #messageIds}
   * as parameters. The subqueries hide the length of the arrays, so that the planner always hashes
   * them. Used alone in a {@code where} clause, it would become a join that may scan the table.
   */
  static final String CONTAINS_ROW_CONDITION =
      "((id, message_id) in (select * from unnest((select cast(? as bigint[])),"
          + " (select cast(? as text[])))))";

  private final LongStream.Builder rowIds = LongStream.builder();
  private final List<String> addedMessageIds = new ArrayList<>();

  /** Whether column {@code message_id} holds this id unchanged. */
  static boolean fitsMessageIdColumn(String messageId) {
    return RowKey.truncateName(messageId).equals(messageId);
  }

  /** Adds the rows whose message ids fit column {@code message_id}, and returns the others. */
  Map<Long, String> addAndReturnOverlongIds(Map<Long, String> messageIdsByRowId) {
    Map<Long, String> others = new HashMap<>();
    messageIdsByRowId.forEach((row, message) -> {
      if (fitsMessageIdColumn(message)) {
        rowIds.add(row);
        addedMessageIds.add(message);
      } else {
        others.put(row, message);
      }
    });
    return others;
  }

  /** The ids of the added rows. May be called only once. */
  long[] rowIds() {
    return rowIds.build().toArray();
  }

  String[] messageIds() {
    return addedMessageIds.toArray(String[]::new);
  }
}
