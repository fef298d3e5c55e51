// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sent;

import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.ExpiredRow;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.TimeColumn;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.report.SentMark;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The rows that record how much a chain had sent at which time, in a transaction that has locked
 * the chain.
 */
public final class SentLogRows {
  private static final String MARK_TABLE = "bowline_sent_mark";
  private static final String RAISE_LAST_NUMBER =
      "update "
          + MARK_TABLE
          + " set last_number = case when last_number < ? then ? else last_number end"
          + " where chain_key = ? and marked = ?";
  private static final String INSERT =
      "insert into " + MARK_TABLE + " (chain_key, marked, last_number) values (?, ?, ?)";

  private static final String LOCK_CHAIN =
      "select chain_key from bowline_sent_chain where chain_key = ? for update";
  private static final String SELECT_LATER_MARKS =
      "select marked from " + MARK_TABLE + " where chain_key = ? and marked > ? order by marked";
  private static final String DELETE_MARKS_UP_TO =
      "delete from " + MARK_TABLE + " where chain_key = ? and marked <= ?";
  private static final String DELETE_CHAIN = "delete from bowline_sent_chain where chain_key = ?";

  /** Microseconds since 1970, rounded down. */
  public static long toEpochMicros(Instant at) {
    Instant bounded = at.isBefore(Instant.EPOCH) ? Instant.EPOCH : at;
    return ChronoUnit.MICROS.between(Instant.EPOCH, bounded);
  }

  /**
   * Writes marks, the records of how much one chain had sent at a time. If a mark for that time
   * exists, the greater sequence number stays.
   */
  public void insertOrRaiseLastNumbers(
      Transaction transaction, byte[] chainKey, List<SentMark> marks) throws SQLException {
    Map<Long, Long> greatest = new TreeMap<>();
    marks.forEach(mark -> greatest.merge(toEpochMicros(mark.at()), mark.number(), Math::max));
    for (Map.Entry<Long, Long> mark : greatest.entrySet()) {
      long number = mark.getValue();
      if (!transaction.insertIfAbsent(INSERT, chainKey, mark.getKey(), number)) {
        transaction.update(RAISE_LAST_NUMBER, number, number, chainKey, mark.getKey());
      }
    }
  }

  /**
   * Describes for the purge the marks of all chains, which record how much was sent at a time. A
   * chain is deleted with its last mark.
   */
  public static PurgeableRows purgeableRows() {
    return PurgeableRows.of(
            MARK_TABLE, TimeColumn.scaledColumn("marked", 0, 1_000), "chain_key", "marked")
        .withDeletion(SentLogRows::deleteExpiredMarks);
  }

  /**
   * Deletes expired marks of the sent log, which record how much a chain had sent at a time. A mark
   * is kept if the next one of its chain is recent, because a report may begin with it; it is
   * deleted together with a later one.
   */
  private static int deleteExpiredMarks(
      Transaction transaction, List<ExpiredRow> marks, long cutoffMillis) throws SQLException {
    int deleted = 0;
    for (Map.Entry<byte[], List<ExpiredRow>> chain :
        PurgeableRows.groupByFirstKeyColumn(marks).entrySet()) {
      byte[] key = chain.getKey();
      long last = (Long) chain.getValue().getLast().primaryKeyValues().get(1);
      // Nothing is recorded for this chain until the transaction ends.
      transaction.execute(LOCK_CHAIN, key);
      List<Long> next =
          transaction.queryWithLimit(SELECT_LATER_MARKS, row -> row.getLong(1), key, last, 1);
      boolean needed = !next.isEmpty() && next.getFirst() > cutoffMillis * 1_000;
      deleted += transaction.update(DELETE_MARKS_UP_TO, key, needed ? last - 1 : last);
      if (next.isEmpty()) {
        transaction.update(DELETE_CHAIN, key);
      }
    }
    return deleted;
  }
}
