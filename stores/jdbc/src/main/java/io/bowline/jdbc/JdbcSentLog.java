// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.Internal;
import io.bowline.engine.Purging;
import io.bowline.jdbc.engine.sent.SentLogRows;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.report.SentLog;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * Records how much each source had sent at which time, in the tables {@code bowline_sent_chain} and
 * {@code bowline_sent_mark} ({@link JdbcSchema}), so that a report covers many processes and
 * restarts. Times have microseconds. Each such record is called a mark. Marks older than {@link
 * #KEPT} are deleted in the background, {@value #DROPPED_AT_ONCE} at a time; the last of them stays
 * if its chain continues, since reports begin with it. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s.
 */
@SuppressWarnings("exports") // the lag is for Bowline's own modules
public final class JdbcSentLog implements SentLog, Purging {
  /**
   * How long marks, the records of how much a chain had sent at a time, are kept: 30 days. A chain
   * that was silent for longer begins anew.
   */
  public static final Duration KEPT = Duration.ofDays(30);

  /** The most expired records of sent counts that are deleted in one transaction: 500. */
  public static final int DROPPED_AT_ONCE = 500;

  /** The most records of sent counts that one read may return: 1,000,000. */
  public static final int MOST_READ = 1_000_000;

  private static final String CHAIN_TABLE = "bowline_sent_chain";
  private static final String MARK_TABLE = "bowline_sent_mark";
  private static final List<String> CHAIN_KEY_COLUMNS = List.of("chain_key");
  private static final List<String> CHAIN_VALUE_COLUMNS =
      List.of("topic_key", "topic", "lane", "source", "epoch");
  private static final String SELECT_MARKS =
      "select c.lane, c.source, c.epoch, m.marked, m.last_number from "
          + CHAIN_TABLE
          + " c join "
          + MARK_TABLE
          + " m on m.chain_key = c.chain_key where c.topic_key = ? and m.marked <= ?"
          + " and m.marked >= coalesce((select max(b.marked) from "
          + MARK_TABLE
          + " b where b.chain_key = c.chain_key and b.marked < ?), ?)";

  private final JdbcTransactionRunner transactions;
  private final SentLogRows sentLogRows = new SentLogRows();
  private final ExpiredRowSweeper expiredRowSweeper;
  private final PurgeScheduler purge;

  private JdbcSentLog(DataSource database) {
    transactions =
        new JdbcTransactionRunner(
            database,
            new RequiredTable(CHAIN_TABLE, "chain_key, topic_key, topic, lane, source, epoch"),
            new RequiredTable(MARK_TABLE, "chain_key, marked, last_number"));
    expiredRowSweeper =
        new ExpiredRowSweeper(transactions, SentLogRows.purgeableRows(), KEPT, DROPPED_AT_ONCE);
    purge = new PurgeScheduler().addTask(MARK_TABLE, expiredRowSweeper);
  }

  /** A log in this database, which is not used before the first call. */
  public static JdbcSentLog in(DataSource database) {
    return new JdbcSentLog(database);
  }

  @Override
  public void add(List<SentMark> marks) {
    Map<SentChain, List<SentMark>> byChain = new LinkedHashMap<>();
    for (SentMark mark : marks) {
      byChain.computeIfAbsent(mark.chain(), _ -> new ArrayList<>()).add(mark);
    }
    transactions.run(
        "Recording " + marks.size() + " marks of what was sent",
        transaction -> {
          writeMarks(transaction, byChain);
          return true;
        });
    purge.startPassIfDue();
  }

  /**
   * Writes marks, the records of how much a chain had sent at a time. The rows of the chains are
   * written first, always in the same order: that locks the chains, so that no other transaction
   * changes their marks.
   */
  private void writeMarks(Transaction transaction, Map<SentChain, List<SentMark>> byChain)
      throws SQLException {
    List<SentChain> sorted = new ArrayList<>(byChain.keySet());
    sorted.sort((one, other) -> Arrays.compare(chainKey(one), chainKey(other)));
    String upsert =
        transaction.dialect().upsertSql(CHAIN_TABLE, CHAIN_KEY_COLUMNS, CHAIN_VALUE_COLUMNS);
    transaction.executeBatch(
        upsert,
        sorted,
        chain ->
            List.of(
                chainKey(chain),
                RowKey.of(chain.topic()),
                RowKey.truncateName(chain.topic()),
                chain.lane(),
                chain.source().getBytes(UTF_8),
                chain.epoch()));
    for (SentChain chain : sorted) {
      sentLogRows.insertOrRaiseLastNumbers(
          transaction, chainKey(chain), byChain.getOrDefault(chain, List.of()));
    }
  }

  private static byte[] chainKey(SentChain chain) {
    return RowKey.of(chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }

  /**
   * What was sent, as {@link SentLog#read} describes.
   *
   * @throws IllegalStateException if there are more than {@link #MOST_READ} marks
   */
  @Override
  public List<SentMark> read(String topic, Instant from, Instant to) {
    long first = SentLogRows.toEpochMicros(from);
    long last = SentLogRows.toEpochMicros(to);
    List<SentMark> marks =
        transactions.run(
            "Reading what was sent to " + topic,
            t ->
                t.queryWithLimit(
                    SELECT_MARKS,
                    row -> readMark(row, topic),
                    RowKey.of(topic),
                    last,
                    first,
                    first,
                    MOST_READ + 1));
    if (marks.size() > MOST_READ) {
      throw new IllegalStateException(
          "More than %,d marks of topic %s are in that time: ask for a shorter one"
              .formatted(MOST_READ, topic));
    }
    return marks;
  }

  private static SentMark readMark(ResultSet row, String topic) throws SQLException {
    String source = new String(row.getBytes(2), UTF_8);
    SentChain chain = new SentChain(topic, row.getInt(1), source, row.getLong(3));
    return new SentMark(
        chain, row.getLong(5), Instant.EPOCH.plus(row.getLong(4), ChronoUnit.MICROS));
  }

  /**
   * Deletes all marks (records of how much was sent at a time) that are older than this by the
   * database's clock, {@value #DROPPED_AT_ONCE} in a transaction, and returns their number. Not
   * necessary, since the log deletes them in the background too; use it to do so at a quiet time.
   */
  public int drop(Duration minAge) {
    return (int) expiredRowSweeper.deleteOlderThan(minAge);
  }

  /**
   * How far the purge is behind, for metrics.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public Duration purgeLag() {
    return purge.purgeLag();
  }
}
