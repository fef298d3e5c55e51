// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.repair.engine.KeptNumbers;
import io.bowline.repair.engine.RepairRefused;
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
public final class JdbcKeptNumbers implements KeptNumbers {
  private static final int PAGE_ROWS = 5_000;

  private static final String TABLE = "bowline_outbox_number";
  private static final String SELECT =
      "select chain_key, lane_number, message_id, recorded from %s where ";
  private static final String SELECT_BY_TIME =
      SELECT + "outbox = ? and recorded >= ? and recorded < ? order by recorded";
  private static final String SELECT_BY_CHAIN =
      SELECT + "chain_key = ? and lane_number between ? and ? order by lane_number";
  private static final String SELECT_HIGHEST =
      SELECT + "chain_key = ? and recorded <= ? order by lane_number desc";

  private final JdbcTransactionRunner transactions;
  private final String outbox;

  public JdbcKeptNumbers(DataSource database, String outbox) {
    this.transactions = new JdbcTransactionRunner(database, OutboxTables.SENT_LANE_NUMBERS);
    this.outbox = outbox;
  }

  @Override
  public String keyOf(SentChain chain) {
    return HexFormat.of().formatHex(rowKeyOf(chain));
  }

  private byte[] rowKeyOf(SentChain chain) {
    return RowKey.of(outbox, chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }

  @Override
  public OptionalLong findOldestRecordedAt() {
    try {
      return queryByTime(0, Long.MAX_VALUE, 1).stream()
          .mapToLong(SentNumber::recordedAt)
          .findFirst();
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return OptionalLong.empty();
      }
      throw unreadable;
    }
  }

  @Override
  public long findHighestNumber(String chainKey, long recordedUpTo) {
    return query(
            SELECT_HIGHEST,
            dialect -> dialect.withPrimaryKeyHint(TABLE),
            HexFormat.of().parseHex(chainKey),
            recordedUpTo,
            1)
        .stream()
        .mapToLong(SentNumber::number)
        .sum();
  }

  @Override
  public void forEachPageOfChain(
      SentChain chain, long from, long to, Predicate<List<SentNumber>> visitor) {
    for (long next = from; ; ) {
      List<SentNumber> page = queryByChain(chain, next, to, PAGE_ROWS);
      if (!visitor.test(page) || page.size() < PAGE_ROWS) {
        return;
      }
      next = page.get(PAGE_ROWS - 1).number() + 1;
    }
  }

  @Override
  public void forEachRecordedBetween(long since, long until, Consumer<SentNumber> visitor) {
    int limit = PAGE_ROWS;
    for (long next = since; ; ) {
      List<SentNumber> page = queryByTime(next, until, limit);
      page.forEach(visitor);
      if (page.size() < limit) {
        return;
      }
      // A page may end among the rows of one millisecond, so the next one begins with them.
      long last = page.get(limit - 1).recordedAt();
      limit = last == next ? 2 * limit : PAGE_ROWS;
      next = last;
    }
  }

  @Override
  public void record(Map<SentChain, Map<Long, String>> messageIdsByNumber) {
    transactions.run(
        "Recording the numbers of resent messages of outbox " + outbox,
        t -> new SentLaneNumberRows(t, outbox).recordNumbers(messageIdsByNumber));
  }

  @Override
  public void requireWritable() {
    try {
      tryWriting();
    } catch (JdbcStoreException failure) {
      if (SqlFailureClassifier.findSqlException(failure)
          .filter(SqlFailureClassifier::isAccessDenied)
          .isEmpty()) {
        throw failure;
      }
      throw new RepairRefused(
          "Nothing is resent. Use the account operator in the outbox's database, as"
              + " docs/operation/stores.md describes it. "
              + failure.getMessage(),
          failure);
    }
  }

  private void tryWriting() {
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
          return transaction.queryWithLimit(sql, JdbcKeptNumbers::readRow, valuesAndLimit);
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
