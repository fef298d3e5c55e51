// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.TimeColumn;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.report.SentMark.SentChain;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Records under which sequence number of its topic lane each outbox message was confirmed, so that
 * the messages of a gap can be found. For one transaction.
 */
public final class SentLaneNumberRows {
  private static final String SELECT_GAP_MESSAGES =
      "select lane_number, message_id from bowline_outbox_number where chain_key = ? and"
          + " lane_number between ? and ? order by lane_number";

  private static final String UPSERT_BY_ARRAYS =
      "insert into bowline_outbox_number (chain_key, lane_number, outbox, message_id, recorded)"
          + " select decode(k, 'hex'), n, ?, i, %s from unnest(cast(? as text[]),"
          + " cast(? as bigint[]), cast(? as text[])) as r (k, n, i)"
          + " on conflict (chain_key, lane_number) do update set outbox = excluded.outbox,"
          + " message_id = excluded.message_id, recorded = excluded.recorded";

  /** Limits the rows of a statement or batch, so that it ends within the time limit. */
  private static final int MAX_ROWS_PER_STATEMENT = 2_000;

  private final Transaction transaction;
  private final String outboxName;

  public SentLaneNumberRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  private record LaneNumberRow(byte[] chainKey, long laneNumber, String messageId) {}

  /**
   * Records message ids by their lane numbers, and returns how many. Repeating the call is safe.
   */
  public int recordNumbers(Map<SentChain, Map<Long, String>> messageIdsByLaneNumber)
      throws SQLException {
    List<LaneNumberRow> rows = new ArrayList<>();
    messageIdsByLaneNumber.forEach((chain, ids) -> {
      byte[] key = chainKey(chain);
      new TreeMap<>(ids)
          .forEach(
              (number, id) -> rows.add(new LaneNumberRow(key, number, RowKey.truncateName(id))));
    });
    for (List<LaneNumberRow> some : SqlInClause.partition(rows, MAX_ROWS_PER_STATEMENT)) {
      if (transaction.dialect().supportsArrays()) {
        insertByArrays(some);
      } else {
        insertAsBatch(some);
      }
    }
    return rows.size();
  }

  private void insertByArrays(List<LaneNumberRow> rows) throws SQLException {
    transaction.update(
        UPSERT_BY_ARRAYS.formatted(transaction.dialect().nowMillisSql()),
        outboxName,
        rows.stream().map(row -> HexFormat.of().formatHex(row.chainKey)).toArray(String[]::new),
        rows.stream().mapToLong(LaneNumberRow::laneNumber).toArray(),
        rows.stream().map(LaneNumberRow::messageId).toArray(String[]::new));
  }

  private void insertAsBatch(List<LaneNumberRow> rows) throws SQLException {
    long now = transaction.queryNowMillis();
    String upsert =
        transaction
            .dialect()
            .upsertSql(
                OutboxTables.SENT_LANE_NUMBERS.name(),
                List.of("chain_key", "lane_number"),
                List.of("outbox", "message_id", "recorded"));
    transaction.executeBatch(
        upsert, rows, row -> List.of(row.chainKey, row.laneNumber, outboxName, row.messageId, now));
  }

  /** The ids of the first messages of a gap, by their numbers; none without the table. */
  public SortedMap<Long, String> findMessageIds(Gap gap, int maxIds) throws SQLException {
    SortedMap<Long, String> ids = new TreeMap<>();
    if (OutboxTables.SENT_LANE_NUMBERS.isReadable(transaction)) {
      byte[] chain = chainKey(new SentChain(gap.topic(), gap.lane(), gap.source(), gap.epoch()));
      transaction
          .queryWithLimit(
              SELECT_GAP_MESSAGES,
              row -> Map.entry(row.getLong(1), row.getString(2)),
              chain,
              gap.from(),
              gap.to(),
              maxIds)
          .forEach(one -> ids.put(one.getKey(), one.getValue()));
    }
    return ids;
  }

  /** Describes an outbox's rows of recorded lane sequence numbers, for the purge by age. */
  public static PurgeableRows purgeableRows(String outbox) {
    return PurgeableRows.of(
            OutboxTables.SENT_LANE_NUMBERS.name(),
            TimeColumn.millisColumn("recorded"),
            "chain_key",
            "lane_number")
        .where("outbox = ?", outbox);
  }

  byte[] chainKey(SentChain chain) {
    return RowKey.of(outboxName, chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }
}
