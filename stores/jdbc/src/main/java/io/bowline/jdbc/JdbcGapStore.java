// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.AtRisk;
import io.bowline.engine.Internal;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.move.PlacementRows;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import io.bowline.move.engine.PlacementStore;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/**
 * Stores what a group has completed of its chains in the tables {@code bowline_gap_lane} and {@code
 * bowline_gap_chain} ({@link JdbcSchema}). About {@value #MAX_CHAINS_OF_LANE} chains of a lane are
 * kept; the least recently saved one is deleted first. A save of up to 512 lanes is one transaction
 * of two round trips and a commit. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s. The data source
 * itself limits how long getting a connection takes; set it to a few seconds, since the consumer
 * waits for it.
 */
@SuppressWarnings("exports") // placements are for Bowline's own modules
public final class JdbcGapStore implements GapStore, AtRisk, PlacementStore.Source {
  /** How many chains of a lane are kept: 1,000, and for a while some newer ones. */
  public static final int MAX_CHAINS_OF_LANE = 1_000;

  private static final String LANES = "bowline_gap_lane";
  private static final String CHAINS = "bowline_gap_chain";

  /** One in this many saves checks whether its lane has too many chains; each claim does. */
  private static final int SAVES_PER_CHECK = 256;

  /** MariaDB makes a join of 1,000 values or more, which may lock other rows. */
  private static final int LOCKED_AT_ONCE = 512;

  private static final String LOCK =
      "select claim from " + LANES + " where lane_key = ? for update";
  private static final String LOCK_ALL =
      "select lane_key, claim from "
          + LANES
          + " where lane_key in (%s) order by lane_key for update";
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
  private final PlacementStore placements;

  private JdbcGapStore(DataSource database) {
    placements = new PlacementRows(database);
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
    return saveAll(List.of(new Change(claim, changed))).isEmpty();
  }

  @Override
  public Set<GroupLane> saveAll(List<Change> changes) {
    Set<GroupLane> refused = new HashSet<>();
    for (List<Change> some : IdList.parts(changes, LOCKED_AT_ONCE)) {
      String what = "Saving " + some.get(0).claim().lane() + (some.size() > 1 ? " and others" : "");
      refused.addAll(transactions.run(what, transaction -> write(transaction, some)));
    }
    return refused;
  }

  /** Returns the lanes that have another claim. */
  private static Set<GroupLane> write(Transaction transaction, List<Change> changes)
      throws SQLException {
    List<byte[]> keys = changes.stream().map(change -> key(change.claim().lane())).toList();
    Map<ByteBuffer, Long> claims = new HashMap<>();
    IdList.list(transaction, LOCK_ALL, row -> Map.entry(row.getBytes(1), row.getLong(2)), keys)
        .forEach(row -> claims.put(ByteBuffer.wrap(row.getKey()), row.getValue()));
    Set<GroupLane> refused = new HashSet<>();
    List<List<?>> rows = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      byte[] key = keys.get(i);
      Change change = changes.get(i);
      if (claims.getOrDefault(ByteBuffer.wrap(key), 0L) != change.claim().number()) {
        refused.add(change.claim().lane());
        continue;
      }
      change.chains().forEach(chain -> rows.add(row(key, chain)));
      if (ThreadLocalRandom.current().nextInt(SAVES_PER_CHECK) == 0) {
        forgetOldest(transaction, key);
      }
    }
    transaction.batch(transaction.dialect().upsert(CHAINS, KEYS, OTHERS), rows, values -> values);
    return refused;
  }

  private static List<?> row(byte[] key, ChainState chain) {
    return List.of(
        key,
        RowKey.of(chain.source(), chain.epoch()),
        RowKey.shown(chain.source()),
        chain.epoch(),
        ChainStateCodec.write(chain));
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

  /**
   * The records of the broker that this state belongs to.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public Optional<PlacementStore> placements() {
    return Optional.of(placements);
  }

  /**
   * The unsafe settings of the database, for health.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public List<String> risks() {
    return transactions.risks();
  }
}
