// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.repair.engine.MessageVerdict;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The messages of one group and topic that its reconciliation checks again, and those whose loss an
 * operator has dismissed, in table {@code bowline_inbox_unsettled}. A dismissal stays.
 */
public final class UnsettledMessageRows {
  public static final RequiredTable TABLE =
      new RequiredTable("bowline_inbox_unsettled", "reader_key, id_key, message_id, verdict");

  private static final String INSERT =
      "insert into bowline_inbox_unsettled (" + TABLE.columns() + ") values (?, ?, ?, ?)";
  private static final String DELETE =
      "delete from bowline_inbox_unsettled where reader_key = ? and verdict <> 'DISMISSED' and"
          + " id_key in (%s)";

  private final Transaction transaction;
  private final byte[] readerKey;

  public UnsettledMessageRows(Transaction transaction, String topic, String inboxName) {
    this.transaction = transaction;
    this.readerKey = InboxGroupRows.keyOf(topic, inboxName);
  }

  /** The verdicts by truncated id, either of the dismissed messages or of the others. */
  public Map<String, MessageVerdict> read(boolean dismissed) throws SQLException {
    Map<String, MessageVerdict> verdicts = new HashMap<>();
    byte[] after = new byte[0];
    while (true) {
      List<Row> page =
          transaction.queryWithLimit(
              "select id_key, message_id, verdict from bowline_inbox_unsettled where reader_key = ? and id_key > ? and verdict %s 'DISMISSED' order by reader_key, id_key"
                  .formatted(dismissed ? "=" : "<>"),
              row ->
                  new Row(
                      row.getBytes(1), row.getString(2), MessageVerdict.valueOf(row.getString(3))),
              readerKey,
              after,
              SqlInClause.MAX_IDS_PER_QUERY);
      page.forEach(row -> verdicts.put(row.messageId, row.verdict));
      if (page.size() < SqlInClause.MAX_IDS_PER_QUERY) {
        return verdicts;
      }
      after = page.getLast().key;
    }
  }

  private record Row(byte[] key, String messageId, MessageVerdict verdict) {}

  /**
   * Deletes the rows of some messages, and writes those of others, unless they are dismissed.
   *
   * @param written the verdicts by truncated id
   */
  public void replace(Collection<String> deleted, Map<String, MessageVerdict> written)
      throws SQLException {
    Set<String> outdated = new HashSet<>(deleted);
    outdated.addAll(written.keySet());
    SqlInClause.updateInParts(
        transaction, DELETE, outdated.stream().map(id -> RowKey.of(id)).toList(), readerKey);
    Map<String, MessageVerdict> fresh = new HashMap<>(written);
    if (!fresh.isEmpty()) {
      fresh.keySet().removeAll(read(true).keySet());
    }
    transaction.executeBatch(
        INSERT,
        List.copyOf(fresh.entrySet()),
        one -> List.of(readerKey, RowKey.of(one.getKey()), one.getKey(), one.getValue().name()));
  }
}
