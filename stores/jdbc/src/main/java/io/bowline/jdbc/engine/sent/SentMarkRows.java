// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sent;

import io.bowline.jdbc.engine.sql.AgedRows;
import io.bowline.jdbc.engine.sql.AgedRows.Row;
import io.bowline.jdbc.engine.sql.AgedRows.Time;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.report.SentMark;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The marks of a chain, in a transaction that has locked the chain. */
public final class SentMarkRows {
  private static final String MARKS = "bowline_sent_mark";
  private static final String RAISE =
      "update "
          + MARKS
          + " set last_number = case when last_number < ? then ? else last_number end"
          + " where chain_key = ? and marked = ?";
  private static final String INSERT =
      "insert into " + MARKS + " (chain_key, marked, last_number) values (?, ?, ?)";

  private static final String HOLD =
      "select chain_key from bowline_sent_chain where chain_key = ? for update";
  private static final String NEXT =
      "select marked from " + MARKS + " where chain_key = ? and marked > ? order by marked";
  private static final String DROP =
      "delete from " + MARKS + " where chain_key = ? and marked <= ?";
  private static final String DROP_CHAIN = "delete from bowline_sent_chain where chain_key = ?";

  /** Microseconds since 1970, rounded down. */
  public static long micros(Instant at) {
    Instant bounded = at.isBefore(Instant.EPOCH) ? Instant.EPOCH : at;
    return ChronoUnit.MICROS.between(Instant.EPOCH, bounded);
  }

  /** Writes marks of one chain; of an existing mark and a new one the greater number stays. */
  public void raise(Transaction transaction, byte[] chain, List<SentMark> marks)
      throws SQLException {
    Map<Long, Long> greatest = new TreeMap<>();
    marks.forEach(mark -> greatest.merge(micros(mark.at()), mark.number(), Math::max));
    for (Map.Entry<Long, Long> mark : greatest.entrySet()) {
      long number = mark.getValue();
      if (!transaction.insertIfAbsent(INSERT, chain, mark.getKey(), number)) {
        transaction.update(RAISE, number, number, chain, mark.getKey());
      }
    }
  }

  /** The marks of all chains. A chain is deleted with its last mark. */
  public static AgedRows aged() {
    return AgedRows.of(MARKS, Time.scaled("marked", 0, 1_000), "chain_key", "marked")
        .deletedBy(SentMarkRows::delete);
  }

  /**
   * Keeps a mark if the next one of its chain is recent, because a report may begin with it. It is
   * deleted together with a later one.
   */
  private static int delete(Transaction transaction, List<Row> marks, long expiry)
      throws SQLException {
    int deleted = 0;
    for (Map.Entry<byte[], List<Row>> chain : AgedRows.byFirstColumn(marks).entrySet()) {
      byte[] key = chain.getKey();
      long last = (Long) chain.getValue().get(chain.getValue().size() - 1).key().get(1);
      transaction.execute(HOLD, key); // no marks are added until the transaction ends
      List<Long> next = transaction.limit(NEXT, row -> row.getLong(1), key, last, 1);
      boolean needed = !next.isEmpty() && next.get(0) > expiry * 1_000;
      deleted += transaction.update(DROP, key, needed ? last - 1 : last);
      if (next.isEmpty()) {
        transaction.update(DROP_CHAIN, key);
      }
    }
    return deleted;
  }
}
