// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.PercentEncoder;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.outbox.engine.store.RecordedChains;
import io.bowline.report.SentMark.SentChain;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps chains as rows of {@code bowline_outbox_number} whose column {@code outbox} is empty, as
 * {@link OutboxNoteRows} does, so they need no further table or right. Thread-safe.
 */
public final class JdbcRecordedChains implements RecordedChains {
  /** How many of a chain's highest numbers are read. */
  private static final int HIGHEST_NUMBERS = 32;

  private static final int CHAINS_PER_TRANSACTION = 100;

  /** The length of the column that has a chain's text. A longer text takes several rows. */
  private static final int PART_LENGTH = 255;

  /** The lowest bits of a row's number count the parts of its text. */
  private static final int PART_BITS = 8;

  private static final String TABLE = "bowline_outbox_number";

  private final JdbcTransactionRunner transactions;
  private final String outbox;
  private final byte[] key;

  private record Note(long id, String text, long recordedAt) {}

  public JdbcRecordedChains(JdbcTransactionRunner transactions, String outbox) {
    this.transactions = transactions;
    this.outbox = outbox;
    this.key = RowKey.of("chains", outbox);
  }

  @Override
  public void record(Collection<SentChain> chains, long broker) {
    transactions.run(
        "Recording the chains of outbox " + outbox,
        t -> {
          long now = t.queryNowMillis();
          List<List<?>> rows = new ArrayList<>();
          for (SentChain chain : chains) {
            String text = format(chain, broker);
            long id = ByteBuffer.wrap(RowKey.of(text)).getLong() >>> (PART_BITS + 1) << PART_BITS;
            for (int at = 0; at < text.length(); at += PART_LENGTH) {
              String part = text.substring(at, Math.min(text.length(), at + PART_LENGTH));
              rows.add(List.of(key, id + at / PART_LENGTH, "", part, now));
            }
          }
          t.executeBatch(
              t.dialect()
                  .upsertSql(
                      TABLE,
                      List.of("chain_key", "lane_number"),
                      List.of("outbox", "message_id", "recorded")),
              rows,
              row -> row);
          return true;
        });
  }

  private static String format(SentChain chain, long broker) {
    return String.join(
        ";",
        Long.toHexString(broker),
        PercentEncoder.encode(chain.topic()),
        Integer.toString(chain.lane()),
        PercentEncoder.encode(chain.source()),
        Long.toHexString(chain.epoch()));
  }

  private static SentChain parse(Note note) {
    String[] fields = note.text.split(";", -1);
    return new SentChain(
        URLDecoder.decode(fields[1], UTF_8),
        Integer.parseInt(fields[2]),
        URLDecoder.decode(fields[3], UTF_8),
        Long.parseLong(fields[4], 16));
  }

  @Override
  public List<SentChain> readChains(long broker) {
    return transactions
        .run("Reading the chains of outbox " + outbox, this::readNotesAndDeleteUnused)
        .stream()
        .filter(note -> note.text.startsWith(Long.toHexString(broker) + ";"))
        .map(JdbcRecordedChains::parse)
        .toList();
  }

  /** A chain has no number that is much newer than its note, so older notes are of no use. */
  private Collection<Note> readNotesAndDeleteUnused(Transaction t) throws SQLException {
    t.forceIndexes();
    Map<Long, Note> notes = new HashMap<>();
    t.queryList(
            "select lane_number, message_id, recorded from "
                + TABLE
                + " where chain_key = ? order by lane_number",
            row -> new Note(row.getLong(1) >>> PART_BITS, row.getString(2), row.getLong(3)),
            (Object) key)
        .forEach(part ->
            notes.merge(
                part.id,
                part,
                (start, rest) -> new Note(start.id, start.text + rest.text, start.recordedAt)));
    if (notes.isEmpty()) {
      return List.of();
    }
    long oldestNumber =
        t.queryLong(
            "select coalesce(min(recorded), %s) from %s where outbox = ?"
                .formatted(t.dialect().nowMillisSql(), TABLE),
            outbox);
    long unusedBefore = oldestNumber - RENEW_AFTER.multipliedBy(2).toMillis();
    if (notes.values().removeIf(note -> note.recordedAt < unusedBefore)) {
      t.update("delete from " + TABLE + " where chain_key = ? and recorded < ?", key, unusedBefore);
    }
    return notes.values();
  }

  @Override
  public List<ConfirmedNumbers> readNumbers(Collection<SentChain> chains) {
    List<ConfirmedNumbers> all = new ArrayList<>();
    for (List<SentChain> some :
        SqlInClause.partition(List.copyOf(chains), CHAINS_PER_TRANSACTION)) {
      all.addAll(
          transactions.run(
              "Reading the highest numbers of outbox " + outbox, t -> readHighest(t, some)));
    }
    return all;
  }

  private List<ConfirmedNumbers> readHighest(Transaction t, List<SentChain> chains)
      throws SQLException {
    t.forceIndexes();
    String select =
        "select lane_number from %s where chain_key = ? order by lane_number desc"
            .formatted(t.dialect().withPrimaryKeyHint(TABLE));
    String selectBegin =
        "select coalesce(min(recorded), 0) from %s where chain_key = ? and lane_number = 1"
            .formatted(TABLE);
    long now = t.queryNowMillis();
    List<ConfirmedNumbers> found = new ArrayList<>();
    for (SentChain chain : chains) {
      Object chainKey = new SentLaneNumberRows(t, outbox).chainKey(chain);
      List<Range> numbers =
          t.queryWithLimit(
              select, row -> new Range(row.getLong(1), row.getLong(1)), chainKey, HIGHEST_NUMBERS);
      if (!numbers.isEmpty()) {
        long beganAt = t.queryLong(selectBegin, chainKey);
        found.add(
            new ConfirmedNumbers(
                chain.source(), chain.epoch(), chain.lane(), numbers.reversed(), beganAt, now));
      }
    }
    return found;
  }
}
