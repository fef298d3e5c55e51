// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.AtRisk;
import io.bowline.engine.Internal;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.ChainRetention;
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
import javax.sql.DataSource;

/**
 * Stores what a group has completed of its chains in the tables {@code bowline_gap_lane} and {@code
 * bowline_gap_chain} ({@link JdbcSchema}). It keeps all chains of a lane that have missing numbers,
 * and about {@value #MAX_CHAINS_OF_LANE} others. A save of up to 512 lanes is one transaction of
 * two round trips and a commit. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s. The data source
 * itself limits how long getting a connection takes; set it to a few seconds, since the consumer
 * waits for it.
 */
@SuppressWarnings("exports") // placements are for Bowline's own modules
public final class JdbcGapStore implements GapStore, AtRisk, PlacementStore.Source {
  /** How many chains of a lane a claim or a trim keeps, besides those with missing numbers. */
  public static final int MAX_CHAINS_OF_LANE = ChainRetention.MAX_CLOSED;

  private static final String LANES = "bowline_gap_lane";
  private static final String CHAINS = "bowline_gap_chain";

  /**
   * Precedes the name of the group in a lane that serves as an index: it has a row for each chain
   * that was saved with missing numbers. The row may be outdated until the next claim.
   */
  private static final String OPEN = "bowline-open:";

  /**
   * Stays below 1,000, since MariaDB turns a list of that many values into a join, which may lock
   * other rows.
   */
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
      "select chain_key from " + CHAINS + " where lane_key = ?";
  private static final String SOME =
      "select state from " + CHAINS + " where lane_key = ? and chain_key in (%s)";
  private static final String FORGET =
      "delete from " + CHAINS + " where lane_key = ? and chain_key in (%s)";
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
    return transactions.run(
        "Claiming " + lane,
        transaction -> new Claim(lane, nextClaim(transaction, lane), trimmed(transaction, lane)));
  }

  @Override
  public Claim claimPart(GroupLane lane, Set<Gap.Chain> wanted) {
    return transactions.run(
        "Claiming " + lane,
        transaction -> {
          long number = nextClaim(transaction, lane);
          Set<ByteBuffer> indexed = indexed(transaction, lane);
          Set<ByteBuffer> keys = new HashSet<>(indexed);
          wanted.forEach(chain -> keys.add(ByteBuffer.wrap(key(chain.source(), chain.epoch()))));
          List<ChainState> chains =
              IdList.list(transaction, SOME, JdbcGapStore::state, arrays(keys), key(lane));
          updateIndex(transaction, lane, indexed, chains);
          return new Claim(lane, number, chains);
        });
  }

  @Override
  public Optional<ChainState> find(Gap.Chain chain) {
    byte[] lane = key(new GroupLane(chain.topic(), chain.group(), chain.lane()));
    return transactions.run(
        "Reading " + chain,
        transaction ->
            transaction.first(
                SOME.formatted("?"),
                JdbcGapStore::state,
                lane,
                key(chain.source(), chain.epoch())));
  }

  @Override
  public void trim(Claim claim) {
    GroupLane lane = claim.lane();
    transactions.run(
        "Removing old chains of " + lane,
        transaction ->
            transaction.number(LOCK, key(lane)) == claim.number()
                ? trimmed(transaction, lane)
                : List.of());
  }

  private static long nextClaim(Transaction transaction, GroupLane lane) throws SQLException {
    long number = transaction.number(LOCK, key(lane)) + 1;
    if (number == 1) {
      // If another transaction inserts the lane at the same time, this transaction is repeated.
      transaction.update(FIRST_CLAIM, row(lane));
    } else {
      transaction.update(NEXT_CLAIM, number, key(lane));
    }
    return number;
  }

  private static Object[] row(GroupLane lane) {
    return new Object[] {
      key(lane), RowKey.shown(lane.topic()), RowKey.shown(lane.group()), lane.lane()
    };
  }

  private static byte[] key(GroupLane lane) {
    return RowKey.of(lane.topic(), lane.group(), lane.lane());
  }

  private static byte[] key(String source, long epoch) {
    return RowKey.of(source, epoch);
  }

  private static ChainState state(ResultSet row) throws SQLException {
    return ChainStateCodec.read(row.getBytes(1));
  }

  /** Deletes the old chains of a locked lane, and returns the others. */
  private static List<ChainState> trimmed(Transaction transaction, GroupLane lane)
      throws SQLException {
    List<ChainState> chains = transaction.list(OF_LANE, JdbcGapStore::state, key(lane));
    Set<ChainState> surplus = ChainRetention.surplus(chains);
    List<byte[]> keys = surplus.stream().map(chain -> key(chain.source(), chain.epoch())).toList();
    IdList.update(transaction, FORGET, keys, key(lane));
    chains.removeIf(surplus::contains);
    if (chains.stream().anyMatch(ChainRetention::isOpen) || !surplus.isEmpty()) {
      updateIndex(transaction, lane, indexed(transaction, lane), chains);
    }
    return chains;
  }

  private static GroupLane indexOf(GroupLane lane) {
    return new GroupLane(lane.topic(), OPEN + lane.group(), lane.lane());
  }

  private static Set<ByteBuffer> indexed(Transaction transaction, GroupLane lane)
      throws SQLException {
    return new HashSet<>(
        transaction.list(
            KEYS_OF_LANE, row -> ByteBuffer.wrap(row.getBytes(1)), key(indexOf(lane))));
  }

  /**
   * Removes closed chains from the index, and adds the open ones that an earlier version has saved.
   *
   * @param chains includes all indexed ones that exist
   */
  private static void updateIndex(
      Transaction transaction, GroupLane lane, Set<ByteBuffer> indexed, List<ChainState> chains)
      throws SQLException {
    Set<ByteBuffer> closed = new HashSet<>(indexed);
    List<ChainState> unlisted = new ArrayList<>();
    for (ChainState chain : chains) {
      if (ChainRetention.isOpen(chain)
          && !closed.remove(ByteBuffer.wrap(key(chain.source(), chain.epoch())))) {
        unlisted.add(chain);
      }
    }
    IdList.update(transaction, FORGET, arrays(closed), key(indexOf(lane)));
    upsert(transaction, indexRows(transaction, lane, unlisted));
  }

  /** Returns an index row for each given chain that is open. Creates the index's lane if needed. */
  private static List<List<?>> indexRows(
      Transaction transaction, GroupLane lane, List<ChainState> chains) throws SQLException {
    List<List<?>> rows = new ArrayList<>();
    for (ChainState chain : chains) {
      if (ChainRetention.isOpen(chain)) {
        rows.add(row(key(indexOf(lane)), chain));
      }
    }
    if (!rows.isEmpty() && transaction.number(LOCK, key(indexOf(lane))) == 0) {
      transaction.update(FIRST_CLAIM, row(indexOf(lane)));
    }
    return rows;
  }

  private static List<byte[]> arrays(Set<ByteBuffer> keys) {
    return keys.stream().map(ByteBuffer::array).toList();
  }

  private static void upsert(Transaction transaction, List<List<?>> rows) throws SQLException {
    transaction.batch(transaction.dialect().upsert(CHAINS, KEYS, OTHERS), rows, values -> values);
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

  /** Saves the changes whose claims are current, and returns the lanes that have another claim. */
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
      rows.addAll(indexRows(transaction, change.claim().lane(), change.chains()));
    }
    upsert(transaction, rows);
    return refused;
  }

  private static List<?> row(byte[] key, ChainState chain) {
    return List.of(
        key,
        key(chain.source(), chain.epoch()),
        RowKey.shown(chain.source()),
        chain.epoch(),
        ChainStateCodec.write(chain));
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

  /**
   * Reads the chains of a group. Rows are matched by their lane keys, since stored names may be
   * truncated or equal only in the database's collation.
   */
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
