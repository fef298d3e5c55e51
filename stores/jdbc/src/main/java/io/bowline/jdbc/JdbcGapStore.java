// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/**
 * Stores what a group has completed of its chains in the tables {@code bowline_gap_lane} and {@code
 * bowline_gap_chain} ({@link JdbcSchema}). About {@value #MAX_CHAINS_OF_LANE} chains of a lane are
 * kept; the least recently saved one is deleted first. A save is one transaction of two round trips
 * and a commit. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s. The data source
 * itself limits how long getting a connection takes; set it to a few seconds, since the consumer
 * waits for it.
 */
public final class JdbcGapStore implements GapStore {
  /** How many chains of a lane are kept: 1,000, and for a while some newer ones. */
  public static final int MAX_CHAINS_OF_LANE = 1_000;

  private static final String LANES = "bowline_gap_lane";
  private static final String CHAINS = "bowline_gap_chain";

  /** One in this many saves checks whether its lane has too many chains; each claim does. */
  private static final int SAVES_PER_CHECK = 256;

  private static final String LOCK =
      "select claim from " + LANES + " where lane_key = ? for update";
  private static final String FIRST_CLAIM =
      "insert into " + LANES + " (lane_key, topic, group_name, lane, claim) values (?, ?, ?, ?, 1)";
  private static final String NEXT_CLAIM = "update " + LANES + " set claim = ? where lane_key = ?";
  private static final String OF_LANE =
      "select state from " + CHAINS + " where lane_key = ? order by saved_at desc, chain_key";
  private static final String KEYS_OF_LANE =
      "select chain_key from " + CHAINS + " where lane_key = ? order by saved_at desc, chain_key";
  private static final String FORGET =
      "delete from " + CHAINS + " where lane_key = ? and chain_key = ?";
  private static final String OF_GROUP =
      "select l.lane_key, l.lane, c.state from "
          + LANES
          + " l join "
          + CHAINS
          + " c on c.lane_key = l.lane_key where l.topic = ? and l.group_name = ?";

  private static final List<String> KEYS = List.of("lane_key", "chain_key");
  private static final List<String> OTHERS = List.of("source", "epoch", "state", "saved_at");

  private final Transactions transactions;

  private JdbcGapStore(DataSource database) {
    transactions =
        new Transactions(
            database,
            new Table(LANES, "lane_key, topic, group_name, lane, claim"),
            new Table(CHAINS, "lane_key, chain_key, source, epoch, state, saved_at"));
  }

  /** A store in this database, which is not used before the first call. */
  public static JdbcGapStore in(DataSource database) {
    return new JdbcGapStore(database);
  }

  @Override
  public Claim claim(GroupLane lane) {
    byte[] key = key(lane);
    return transactions.run(
        "Claiming " + lane,
        transaction -> {
          long number = transaction.number(LOCK, key) + 1;
          if (number == 1) {
            // If another transaction inserts it at the same time, this one is repeated.
            transaction.update(
                FIRST_CLAIM,
                key,
                RowKey.shown(lane.topic()),
                RowKey.shown(lane.group()),
                lane.lane());
          } else {
            transaction.update(NEXT_CLAIM, number, key);
          }
          return new Claim(lane, number, chains(transaction, key));
        });
  }

  private static byte[] key(GroupLane lane) {
    return RowKey.of(lane.topic(), lane.group(), lane.lane());
  }

  /** The most recently saved chains; older ones are deleted. */
  private static List<ChainState> chains(Transaction transaction, byte[] key) throws SQLException {
    List<ChainState> chains =
        transaction.limit(
            OF_LANE, row -> ChainStateCodec.read(row.getBytes(1)), key, MAX_CHAINS_OF_LANE);
    if (chains.size() == MAX_CHAINS_OF_LANE) {
      forgetOldest(transaction, key);
    }
    return chains;
  }

  @Override
  public boolean save(Claim claim, List<ChainState> changed) {
    byte[] key = key(claim.lane());
    return transactions.run(
        "Saving " + claim.lane(),
        transaction -> {
          if (transaction.number(LOCK, key) != claim.number()) {
            return false;
          }
          write(transaction, key, changed);
          if (ThreadLocalRandom.current().nextInt(SAVES_PER_CHECK) == 0) {
            forgetOldest(transaction, key);
          }
          return true;
        });
  }

  private static void write(Transaction transaction, byte[] key, List<ChainState> changed)
      throws SQLException {
    transaction.batch(
        transaction.dialect().upsert(CHAINS, KEYS, OTHERS),
        changed,
        chain ->
            List.of(
                key,
                RowKey.of(chain.source(), chain.epoch()),
                RowKey.shown(chain.source()),
                chain.epoch(),
                ChainStateCodec.write(chain)));
  }

  private static void forgetOldest(Transaction transaction, byte[] key) throws SQLException {
    List<byte[]> newestFirst = transaction.list(KEYS_OF_LANE, row -> row.getBytes(1), key);
    List<byte[]> oldest = newestFirst.stream().skip(MAX_CHAINS_OF_LANE).toList();
    transaction.batch(FORGET, oldest, chain -> List.of(key, chain));
  }

  @Override
  public Map<Integer, List<ChainState>> read(String topic, String group) {
    return transactions.run(
        "Reading what group " + group + " has completed of " + topic,
        transaction -> {
          try (PreparedStatement select =
              transaction.prepare(OF_GROUP, RowKey.shown(topic), RowKey.shown(group))) {
            return lanes(select, topic, group);
          }
        });
  }

  /** Compares the keys, since names may be truncated or equal only to the database's collation. */
  private static Map<Integer, List<ChainState>> lanes(
      PreparedStatement select, String topic, String group) throws SQLException {
    Map<Integer, List<ChainState>> lanes = new HashMap<>();
    try (ResultSet row = select.executeQuery()) {
      while (row.next()) {
        int lane = row.getInt(2);
        if (Arrays.equals(row.getBytes(1), RowKey.of(topic, group, lane))) {
          lanes
              .computeIfAbsent(lane, fresh -> new ArrayList<>())
              .add(ChainStateCodec.read(row.getBytes(3)));
        }
      }
    }
    return lanes;
  }
}
