// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.sql.AgedRows;
import io.bowline.jdbc.engine.sql.AgedRows.Time;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.report.SentMark.SentChain;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The lane numbers under which an outbox's messages were confirmed, in one transaction. */
public final class NumberRows {
  private static final String OF_GAP =
      "select lane_number, message_id from bowline_outbox_number where chain_key = ? and"
          + " lane_number between ? and ? order by lane_number";

  /** Each batch must end within the time limit of a statement. */
  private static final int ROWS_AT_ONCE = 1_000;

  private final Transaction transaction;
  private final String outbox;

  public NumberRows(Transaction transaction, String outbox) {
    this.transaction = transaction;
    this.outbox = outbox;
  }

  /** Records message ids by their numbers, and returns how many. It may be repeated. */
  public int add(Map<SentChain, Map<Long, String>> confirmed) throws SQLException {
    long now = transaction.now();
    List<List<?>> rows = new ArrayList<>();
    confirmed.forEach(
        (chain, ids) -> {
          byte[] key = key(chain);
          ids.forEach(
              (number, id) -> rows.add(List.of(key, number, outbox, RowKey.shown(id), now)));
        });
    String upsert =
        transaction
            .dialect()
            .upsert(
                OutboxTables.NUMBERS.name(),
                List.of("chain_key", "lane_number"),
                List.of("outbox", "message_id", "recorded"));
    for (List<List<?>> some : IdList.parts(rows, ROWS_AT_ONCE)) {
      transaction.batch(upsert, some, row -> row);
    }
    return rows.size();
  }

  /** The ids of the first messages of a gap, by their numbers; none without the table. */
  public SortedMap<Long, String> of(Gap gap, int most) throws SQLException {
    SortedMap<Long, String> ids = new TreeMap<>();
    if (OutboxTables.NUMBERS.isReadable(transaction)) {
      byte[] chain = key(new SentChain(gap.topic(), gap.lane(), gap.source(), gap.epoch()));
      transaction
          .limit(
              OF_GAP,
              row -> Map.entry(row.getLong(1), row.getString(2)),
              chain,
              gap.from(),
              gap.to(),
              most)
          .forEach(one -> ids.put(one.getKey(), one.getValue()));
    }
    return ids;
  }

  /** The recorded numbers of an outbox. */
  public static AgedRows aged(String outbox) {
    return AgedRows.of(
            OutboxTables.NUMBERS.name(), Time.millis("recorded"), "chain_key", "lane_number")
        .where("outbox = ?", outbox);
  }

  private byte[] key(SentChain chain) {
    return RowKey.of(outbox, chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }
}
