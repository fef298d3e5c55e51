// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sent;

import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.report.SentMark;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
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

  /** Keeps a mark if the next one of its chain is recent, because a report may begin with it. */
  private static final String OLD =
      "select m.chain_key, m.marked from "
          + MARKS
          + " m where m.marked < ? and coalesce((select min(n.marked) from "
          + MARKS
          + " n where n.chain_key = m.chain_key and n.marked > m.marked), ?) < ?"
          + " order by m.marked";

  private static final String HOLD =
      "select chain_key from bowline_sent_chain where chain_key = ? for update";
  private static final String DROP = "delete from " + MARKS + " where chain_key = ? and marked = ?";
  private static final String DROP_CHAIN =
      "delete from bowline_sent_chain where chain_key = ? and not exists (select 1 from "
          + MARKS
          + " where chain_key = ?)";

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

  /** Deletes at most this many old marks, and chains without marks; returns the number of marks. */
  public int drop(Transaction transaction, Duration older, int most) throws SQLException {
    long before = (transaction.now() - older.toMillis()) * 1_000;
    Map<byte[], List<Long>> old = old(transaction, before, most);
    int dropped = 0;
    for (Map.Entry<byte[], List<Long>> chain : old.entrySet()) {
      byte[] key = chain.getKey();
      transaction.execute(HOLD, key); // no marks are added until the transaction ends
      transaction.batch(DROP, chain.getValue(), at -> List.of(key, at));
      transaction.update(DROP_CHAIN, key, key);
      dropped += chain.getValue().size();
    }
    return dropped;
  }

  private static Map<byte[], List<Long>> old(Transaction transaction, long before, int most)
      throws SQLException {
    Map<byte[], List<Long>> old = new TreeMap<>(Arrays::compare);
    for (var mark :
        transaction.limit(
            OLD,
            row -> Map.entry(row.getBytes(1), row.getLong(2)),
            before,
            Long.MIN_VALUE,
            before,
            most)) {
      old.computeIfAbsent(mark.getKey(), fresh -> new ArrayList<>()).add(mark.getValue());
    }
    return old;
  }
}
