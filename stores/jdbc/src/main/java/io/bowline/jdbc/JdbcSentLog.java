// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.Internal;
import io.bowline.engine.Purging;
import io.bowline.jdbc.engine.sent.SentMarkRows;
import io.bowline.jdbc.engine.sql.Purge;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Sweep;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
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
 * restarts. Times have microseconds. Marks older than {@link #KEPT} are deleted in the background,
 * {@value #DROPPED_AT_ONCE} at a time; the last of them stays if its chain continues, since reports
 * begin with it. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s.
 */
@SuppressWarnings("exports") // the lag is for Bowline's own modules
public final class JdbcSentLog implements SentLog, Purging {
  /** How long marks are kept: 30 days. A chain that was silent for longer begins anew. */
  public static final Duration KEPT = Duration.ofDays(30);

  /** The most marks that are deleted in one transaction: 500. */
  public static final int DROPPED_AT_ONCE = 500;

  /** The most marks that are read at once: 1,000,000. */
  public static final int MOST_READ = 1_000_000;

  private static final String CHAINS = "bowline_sent_chain";
  private static final String MARKS = "bowline_sent_mark";
  private static final List<String> CHAIN = List.of("chain_key");
  private static final List<String> OF_CHAIN =
      List.of("topic_key", "topic", "lane", "source", "epoch");
  private static final String READ =
      "select c.lane, c.source, c.epoch, m.marked, m.last_number from "
          + CHAINS
          + " c join "
          + MARKS
          + " m on m.chain_key = c.chain_key where c.topic_key = ? and m.marked <= ?"
          + " and m.marked >= coalesce((select max(b.marked) from "
          + MARKS
          + " b where b.chain_key = c.chain_key and b.marked < ?), ?)";

  private final Transactions transactions;
  private final SentMarkRows rows = new SentMarkRows();
  private final Sweep sweep;
  private final Purge purge;

  private JdbcSentLog(DataSource database) {
    transactions =
        new Transactions(
            database,
            new Table(CHAINS, "chain_key, topic_key, topic, lane, source, epoch"),
            new Table(MARKS, "chain_key, marked, last_number"));
    sweep = new Sweep(transactions, SentMarkRows.aged(), KEPT, DROPPED_AT_ONCE);
    purge = new Purge().add(MARKS, sweep);
  }

  /** A log in this database, which is not used before the first call. */
  public static JdbcSentLog in(DataSource database) {
    return new JdbcSentLog(database);
  }

  @Override
  public void add(List<SentMark> marks) {
    Map<SentChain, List<SentMark>> byChain = new LinkedHashMap<>();
    for (SentMark mark : marks) {
      byChain.computeIfAbsent(mark.chain(), fresh -> new ArrayList<>()).add(mark);
    }
    transactions.run(
        "Recording " + marks.size() + " marks of what was sent",
        transaction -> {
          write(transaction, byChain);
          return true;
        });
    purge.used();
  }

  /**
   * Writes chains first, always in the same order: that locks them, so that no other transaction
   * changes their marks.
   */
  private void write(Transaction transaction, Map<SentChain, List<SentMark>> byChain)
      throws SQLException {
    List<SentChain> sorted = new ArrayList<>(byChain.keySet());
    sorted.sort((one, other) -> Arrays.compare(key(one), key(other)));
    String upsert = transaction.dialect().upsert(CHAINS, CHAIN, OF_CHAIN);
    transaction.batch(
        upsert,
        sorted,
        chain ->
            List.of(
                key(chain),
                RowKey.of(chain.topic()),
                RowKey.shown(chain.topic()),
                chain.lane(),
                chain.source().getBytes(UTF_8),
                chain.epoch()));
    for (SentChain chain : sorted) {
      rows.raise(transaction, key(chain), byChain.getOrDefault(chain, List.of()));
    }
  }

  private static byte[] key(SentChain chain) {
    return RowKey.of(chain.topic(), chain.lane(), chain.source(), chain.epoch());
  }

  /**
   * What was sent, as {@link SentLog#read} describes.
   *
   * @throws IllegalStateException if there are more than {@link #MOST_READ} marks
   */
  @Override
  public List<SentMark> read(String topic, Instant from, Instant to) {
    long first = SentMarkRows.micros(from);
    long last = SentMarkRows.micros(to);
    List<SentMark> marks =
        transactions.run(
            "Reading what was sent to " + topic,
            t ->
                t.limit(
                    READ,
                    row -> mark(row, topic),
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

  private static SentMark mark(ResultSet row, String topic) throws SQLException {
    String source = new String(row.getBytes(2), UTF_8);
    SentChain chain = new SentChain(topic, row.getInt(1), source, row.getLong(3));
    return new SentMark(
        chain, row.getLong(5), Instant.EPOCH.plus(row.getLong(4), ChronoUnit.MICROS));
  }

  /**
   * Deletes all marks that are older than this by the database's clock, {@value #DROPPED_AT_ONCE}
   * in a transaction, and returns their number. Not necessary, since the log deletes them in the
   * background too; use it to do so at a quiet time.
   */
  public int drop(Duration older) {
    return (int) sweep.all(older);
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
