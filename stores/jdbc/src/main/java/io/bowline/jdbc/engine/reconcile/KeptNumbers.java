// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.reconcile;

import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.SentLaneNumberRows;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.report.SentMark.SentChain;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * Reads under which lane numbers an outbox has sent its messages, in short transactions. The table
 * has no index by message id, so it is read by time or by chain. Thread-safe.
 */
public final class KeptNumbers {
  private static final int PAGE_ROWS = 5_000;

  private static final String TABLE = "bowline_outbox_number";
  private static final String SELECT =
      "select chain_key, lane_number, message_id, recorded from %s where ";
  private static final String SELECT_BY_TIME =
      SELECT + "outbox = ? and recorded >= ? and recorded < ? order by recorded";
  private static final String SELECT_BY_CHAIN =
      SELECT + "chain_key = ? and lane_number between ? and ? order by lane_number";

  private final JdbcTransactionRunner transactions;
  private final String outbox;

  /**
   * The number of one send.
   *
   * @param chainKey as from {@link #keyOf}
   * @param idColumn the message's id, truncated to 255 characters
   * @param recordedAt milliseconds since 1970 by the database's clock
   */
  public record SentNumber(String chainKey, long number, String idColumn, long recordedAt) {}

  public KeptNumbers(DataSource database, String outbox) {
    this.transactions = new JdbcTransactionRunner(database, OutboxTables.SENT_LANE_NUMBERS);
    this.outbox = outbox;
  }

  /** Identifies a chain of this outbox. Does not use the database. */
  public String keyOf(SentChain chain) {
    return HexFormat.of().formatHex(rowKeyOf(chain));
  }

  private byte[] rowKeyOf(SentChain chain) {
    return RowKey.of(outbox, chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }

  /** Whether the outbox has no number of any topic. */
  public boolean isEmpty() {
    return findOldestRecordedAt().isEmpty();
  }

  /** When the oldest number of any topic was recorded. */
  public OptionalLong findOldestRecordedAt() {
    return queryByTime(0, Long.MAX_VALUE, 1).stream().mapToLong(SentNumber::recordedAt).findFirst();
  }

  /** The lowest number of a chain that is still recorded. */
  public OptionalLong findLowestNumber(SentChain chain) {
    return queryByChain(chain, 0, Long.MAX_VALUE, 1).stream()
        .mapToLong(SentNumber::number)
        .findFirst();
  }

  /**
   * Reads the numbers of a chain from one to another, both included.
   *
   * @param visitor receives pages, and returns whether it wants more
   */
  public void forEachPageOfChain(
      SentChain chain, long from, long to, Predicate<List<SentNumber>> visitor) {
    for (long next = from; ; ) {
      List<SentNumber> page = queryByChain(chain, next, to, PAGE_ROWS);
      if (!visitor.test(page) || page.size() < PAGE_ROWS) {
        return;
      }
      next = page.get(PAGE_ROWS - 1).number + 1;
    }
  }

  /** Reads the numbers of all topics that were recorded in a span, some of them twice. */
  public void forEachRecordedBetween(long since, long until, Consumer<SentNumber> visitor) {
    int limit = PAGE_ROWS;
    for (long next = since; ; ) {
      List<SentNumber> page = queryByTime(next, until, limit);
      page.forEach(visitor);
      if (page.size() < limit) {
        return;
      }
      // A page may end among the rows of one millisecond, so the next one begins with them.
      long last = page.get(limit - 1).recordedAt;
      limit = last == next ? 2 * limit : PAGE_ROWS;
      next = last;
    }
  }

  /** Records the numbers of resent copies, beside those of their originals. */
  public void record(Map<SentChain, Map<Long, String>> messageIdsByNumber) {
    transactions.run(
        "Recording the numbers of resent messages of outbox " + outbox,
        t -> new SentLaneNumberRows(t, outbox).recordNumbers(messageIdsByNumber));
  }

  /**
   * Fails unless this account may {@link #record} numbers. Changes nothing.
   *
   * @throws io.bowline.jdbc.JdbcStoreException if it may not
   */
  public void requireWritable() {
    transactions.run(
        "Checking the right to record numbers in bowline_outbox_number",
        t ->
            t.update(
                    "insert into bowline_outbox_number (chain_key, lane_number, outbox,"
                        + " message_id, recorded) select chain_key, lane_number, outbox,"
                        + " message_id, recorded from bowline_outbox_number where 1 = 0")
                + t.update("update bowline_outbox_number set recorded = 0 where 1 = 0"));
  }

  private List<SentNumber> queryByTime(long since, long until, int limit) {
    return query(
        SELECT_BY_TIME,
        dialect -> dialect.withIndexHint(TABLE, "bowline_outbox_number_old"),
        outbox,
        since,
        until,
        limit);
  }

  private List<SentNumber> queryByChain(SentChain chain, long from, long to, int limit) {
    return query(
        SELECT_BY_CHAIN,
        dialect -> dialect.withPrimaryKeyHint(TABLE),
        rowKeyOf(chain),
        from,
        to,
        limit);
  }

  private List<SentNumber> query(
      String select, Function<Dialect, String> hintedTable, Object... valuesAndLimit) {
    return transactions.run(
        "Reading the numbers of outbox " + outbox,
        transaction -> {
          transaction.forceIndexes();
          String sql = select.formatted(hintedTable.apply(transaction.dialect()));
          return transaction.queryWithLimit(sql, KeptNumbers::readRow, valuesAndLimit);
        });
  }

  private static SentNumber readRow(ResultSet row) throws SQLException {
    return new SentNumber(
        HexFormat.of().formatHex(row.getBytes(1)),
        row.getLong(2),
        row.getString(3),
        row.getLong(4));
  }
}
