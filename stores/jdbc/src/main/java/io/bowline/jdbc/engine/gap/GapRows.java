// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.gap;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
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
import org.jspecify.annotations.Nullable;

/** The rows of a gap store. Each method is that of {@link GapStore}. Thread-safe. */
public final class GapRows {
  private static final String LANE_TABLE = "bowline_gap_lane";
  private static final String CHAIN_TABLE = "bowline_gap_chain";

  public static final RequiredTable LANES =
      new RequiredTable(LANE_TABLE, "lane_key, topic, group_name, lane, claim");
  public static final RequiredTable CHAINS =
      new RequiredTable(CHAIN_TABLE, "lane_key, chain_key, source, epoch, state, saved_at");

  /**
   * The prefix of the group name under which an index of a lane's gaps is stored, as if it were
   * another lane. The index has a row for each chain that was saved with missing numbers. That row
   * may be outdated until a member next takes over the lane.
   */
  private static final String GAP_INDEX_GROUP_PREFIX = "bowline-open:";

  /**
   * The most lanes that one transaction saves. It stays below 1,000, since MariaDB turns a list of
   * that many values into a join, which may lock other rows.
   */
  private static final int MAX_LANES_PER_SAVE = 512;

  private static final String SELECT_CLAIM_NUMBER =
      "select claim from " + LANE_TABLE + " where lane_key = ?";
  private static final String LOCK_LANE = SELECT_CLAIM_NUMBER + " for update";
  private static final String FROM_LOCKED_LANES =
      " from " + LANE_TABLE + " where lane_key in (%s) order by lane_key for update";
  private static final String INSERT_LANE_ROW =
      "insert into "
          + LANE_TABLE
          + " (lane_key, topic, group_name, lane, claim) values (?, ?, ?, ?, 1)";
  private static final String UPDATE_LANE_CLAIM_NUMBER =
      "update " + LANE_TABLE + " set claim = ? where lane_key = ?";
  private static final String SELECT_CHAINS_OF_LANE =
      "select state from " + CHAIN_TABLE + " where lane_key = ? order by saved_at desc, chain_key";
  private static final String SELECT_CHAIN_KEYS =
      "select chain_key from " + CHAIN_TABLE + " where lane_key = ?";
  private static final String SELECT_CHAINS_BY_KEY =
      "select state from " + CHAIN_TABLE + " where lane_key = ? and chain_key in (%s)";
  private static final String SELECT_CHAIN = SELECT_CHAINS_BY_KEY.formatted("?");
  private static final String DELETE_CHAINS =
      "delete from " + CHAIN_TABLE + " where lane_key = ? and chain_key in (%s)";
  private static final String SELECT_CHAINS_OF_GROUP =
      "select l.lane_key, l.lane, c.state from "
          + LANE_TABLE
          + " l join "
          + CHAIN_TABLE
          + " c on c.lane_key = l.lane_key where l.topic = ? and l.group_name = ?";

  private static final List<String> CHAIN_KEY_COLUMNS = List.of("lane_key", "chain_key");
  private static final List<String> CHAIN_VALUE_COLUMNS =
      List.of("source", "epoch", "state", "saved_at");

  private final JdbcTransactionRunner transactions;
  private final ServerNameQuery serverName = new ServerNameQuery();

  public GapRows(JdbcTransactionRunner transactions) {
    this.transactions = transactions;
  }

  public Claim claim(GroupLane lane) {
    return transactions.run(
        "Claiming " + lane,
        transaction ->
            new Claim(
                lane,
                lockLaneAndIncrementClaim(transaction, lane),
                deleteOldChainsAndReturnRest(transaction, lane)));
  }

  public Claim claimPart(GroupLane lane, Set<Gap.Chain> wantedChains) {
    return transactions.run(
        "Claiming " + lane,
        transaction -> {
          long number = lockLaneAndIncrementClaim(transaction, lane);
          Set<ByteBuffer> indexed = readChainKeysInGapIndex(transaction, lane);
          Set<ByteBuffer> keys = new HashSet<>(indexed);
          wantedChains.forEach(
              chain -> keys.add(ByteBuffer.wrap(chainKey(chain.source(), chain.epoch()))));
          List<ChainState> chains =
              SqlInClause.queryInParts(
                  transaction,
                  SELECT_CHAINS_BY_KEY,
                  GapRows::readChainState,
                  toByteArrays(keys),
                  laneKey(lane));
          updateGapIndex(transaction, lane, indexed, chains);
          return new Claim(lane, number, chains);
        });
  }

  public Optional<ChainState> find(Gap.Chain chain) {
    GroupLane lane = new GroupLane(chain.topic(), chain.group(), chain.lane());
    return transactions.run(
        "Reading " + chain,
        transaction -> readChain(transaction, lane, chain.source(), chain.epoch()));
  }

  private static Optional<ChainState> readChain(
      Transaction transaction, GroupLane lane, String source, long epoch) throws SQLException {
    return transaction.queryFirst(
        SELECT_CHAIN, GapRows::readChainState, laneKey(lane), chainKey(source, epoch));
  }

  public void trim(Claim claim) {
    GroupLane lane = claim.lane();
    transactions.run(
        "Removing old chains of " + lane,
        transaction ->
            transaction.queryLong(LOCK_LANE, laneKey(lane)) == claim.number()
                ? deleteOldChainsAndReturnRest(transaction, lane)
                : List.of());
  }

  private static long lockLaneAndIncrementClaim(Transaction transaction, GroupLane lane)
      throws SQLException {
    transaction.requireDurableCommit(); // a claim that a crash loses would look like lost effects
    long number = transaction.queryLong(LOCK_LANE, laneKey(lane)) + 1;
    if (number == 1) {
      // If another transaction inserts the lane at the same time, this transaction is repeated.
      transaction.update(INSERT_LANE_ROW, toLaneRow(lane));
    } else {
      transaction.update(UPDATE_LANE_CLAIM_NUMBER, number, laneKey(lane));
    }
    return number;
  }

  private static Object[] toLaneRow(GroupLane lane) {
    return new Object[] {
      laneKey(lane),
      RowKey.truncateName(lane.topic()),
      RowKey.truncateName(lane.group()),
      lane.lane()
    };
  }

  public static byte[] laneKey(GroupLane lane) {
    return RowKey.of(lane.topic(), lane.group(), lane.lane());
  }

  private static byte[] chainKey(String source, long epoch) {
    return RowKey.of(source, epoch);
  }

  private static ChainState readChainState(ResultSet row) throws SQLException {
    return ChainStateCodec.read(row.getBytes(1));
  }

  /** Deletes the old chains of a locked lane, and returns the others. */
  private static List<ChainState> deleteOldChainsAndReturnRest(
      Transaction transaction, GroupLane lane) throws SQLException {
    List<ChainState> chains =
        transaction.queryList(SELECT_CHAINS_OF_LANE, GapRows::readChainState, laneKey(lane));
    Set<ChainState> surplus = ChainRetentionPolicy.chainsToRemove(chains);
    List<byte[]> keys =
        surplus.stream().map(chain -> chainKey(chain.source(), chain.epoch())).toList();
    SqlInClause.updateInParts(transaction, DELETE_CHAINS, keys, laneKey(lane));
    chains.removeIf(surplus::contains);
    if (chains.stream().anyMatch(ChainRetentionPolicy::hasMissingNumbers) || !surplus.isEmpty()) {
      updateGapIndex(transaction, lane, readChainKeysInGapIndex(transaction, lane), chains);
    }
    return chains;
  }

  private static GroupLane gapIndexLaneOf(GroupLane lane) {
    return new GroupLane(lane.topic(), GAP_INDEX_GROUP_PREFIX + lane.group(), lane.lane());
  }

  private static Set<ByteBuffer> readChainKeysInGapIndex(Transaction transaction, GroupLane lane)
      throws SQLException {
    return new HashSet<>(
        transaction.queryList(
            SELECT_CHAIN_KEYS,
            row -> ByteBuffer.wrap(row.getBytes(1)),
            laneKey(gapIndexLaneOf(lane))));
  }

  /**
   * Updates the index of chains with missing numbers: removes chains that miss none, and adds the
   * chains with gaps that an earlier version has saved.
   *
   * @param chains includes all indexed ones that exist
   */
  private static void updateGapIndex(
      Transaction transaction,
      GroupLane lane,
      Set<ByteBuffer> indexedChainKeys,
      List<ChainState> chains)
      throws SQLException {
    Set<ByteBuffer> closed = new HashSet<>(indexedChainKeys);
    List<ChainState> unlisted = new ArrayList<>();
    for (ChainState chain : chains) {
      if (ChainRetentionPolicy.hasMissingNumbers(chain)
          && !closed.remove(ByteBuffer.wrap(chainKey(chain.source(), chain.epoch())))) {
        unlisted.add(chain);
      }
    }
    SqlInClause.updateInParts(
        transaction, DELETE_CHAINS, toByteArrays(closed), laneKey(gapIndexLaneOf(lane)));
    upsertChains(transaction, prepareGapIndexRows(transaction, lane, unlisted));
  }

  /**
   * Returns an index row for each given chain that has missing numbers. Creates the index's lane if
   * needed.
   */
  private static List<List<?>> prepareGapIndexRows(
      Transaction transaction, GroupLane lane, List<ChainState> chains) throws SQLException {
    List<List<?>> rows = new ArrayList<>();
    for (ChainState chain : chains) {
      if (ChainRetentionPolicy.hasMissingNumbers(chain)) {
        rows.add(toChainRow(laneKey(gapIndexLaneOf(lane)), chain));
      }
    }
    if (!rows.isEmpty() && transaction.queryLong(LOCK_LANE, laneKey(gapIndexLaneOf(lane))) == 0) {
      transaction.update(INSERT_LANE_ROW, toLaneRow(gapIndexLaneOf(lane)));
    }
    return rows;
  }

  private static List<byte[]> toByteArrays(Set<ByteBuffer> keys) {
    return keys.stream().map(ByteBuffer::array).toList();
  }

  private static void upsertChains(Transaction transaction, List<List<?>> rows)
      throws SQLException {
    transaction.executeBatch(
        transaction.dialect().upsertSql(CHAIN_TABLE, CHAIN_KEY_COLUMNS, CHAIN_VALUE_COLUMNS),
        rows,
        values -> values);
  }

  public Set<GroupLane> saveAll(List<Change> changes) {
    return saveInParts(changes, null).refusedLanes();
  }

  /** Saves as {@link #saveAll} does, unless the database has lost commits. */
  public VerifyingGapStore.Result verifyAndSaveAll(
      VerifyingGapStore.Check check, List<Change> changes) {
    return serverName.runOrFallBack(
        () -> saveInParts(changes, check),
        () -> saveInParts(changes, new VerifyingGapStore.Check(check.earlier(), false)));
  }

  /** Saves the changes, and checks nothing if the check is null. */
  private VerifyingGapStore.Result saveInParts(
      List<Change> changes, VerifyingGapStore.@Nullable Check check) {
    Set<GroupLane> refused = new HashSet<>();
    String server = null;
    VerifyingGapStore.Check checkOfPart = check;
    for (List<Change> some : SqlInClause.partition(changes, MAX_LANES_PER_SAVE)) {
      String what =
          "Saving " + some.getFirst().claim().lane() + (some.size() > 1 ? " and others" : "");
      VerifyingGapStore.Check now = checkOfPart;
      VerifyingGapStore.Result part =
          transactions.run(what, transaction -> savePart(transaction, some, now));
      refused.addAll(part.refusedLanes());
      server = server == null ? part.server() : server;
      checkOfPart = check == null ? null : new VerifyingGapStore.Check(null, false);
    }
    return new VerifyingGapStore.Result(refused, server);
  }

  /** The claim numbers of locked lanes, and the server that has them if it was asked for. */
  private static final class LockedLanes {
    final Map<ByteBuffer, Long> claimNumbersByKey = new HashMap<>();
    @Nullable String server;
  }

  private LockedLanes lockLanes(Transaction transaction, List<byte[]> keys, boolean namesServer)
      throws SQLException {
    LockedLanes locked = new LockedLanes();
    Optional<String> column = namesServer ? serverName.column(transaction) : Optional.empty();
    try {
      SqlInClause.queryInParts(
          transaction,
          "select lane_key, claim" + column.map(", "::concat).orElse("") + FROM_LOCKED_LANES,
          row -> {
            locked.claimNumbersByKey.put(ByteBuffer.wrap(row.getBytes(1)), row.getLong(2));
            locked.server = column.isPresent() ? row.getString(3) : null;
            return true;
          },
          keys);
    } catch (SQLException failure) {
      if (column.isPresent()) {
        serverName.throwIfRefused(transaction, failure);
      }
      throw failure;
    }
    return locked;
  }

  private static void requireNotLost(Transaction transaction, ConfirmedSave save)
      throws SQLException {
    GroupLane lane = save.claim().lane();
    Optional<ChainState> stored =
        readChain(transaction, lane, save.chain().source(), save.chain().epoch());
    if (!save.isContainedIn(stored.orElse(null))) {
      save.throwIfLost(transaction.queryLong(SELECT_CLAIM_NUMBER, laneKey(lane)));
    }
  }

  /** Saves the changes of the lanes that the caller still owns. */
  private VerifyingGapStore.Result savePart(
      Transaction transaction, List<Change> changes, VerifyingGapStore.@Nullable Check check)
      throws SQLException {
    transaction.requireDurableCommit(); // a save that a crash loses would look like lost effects
    List<byte[]> keys = changes.stream().map(change -> laneKey(change.claim().lane())).toList();
    LockedLanes locked = lockLanes(transaction, keys, check != null && check.namesServer());
    if (check != null && check.earlier() != null) {
      requireNotLost(transaction, check.earlier()); // before a lock, a proxy may ask a replica
    }
    Set<GroupLane> refused = new HashSet<>();
    List<List<?>> rows = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      byte[] key = keys.get(i);
      Change change = changes.get(i);
      long storedClaim = locked.claimNumbersByKey.getOrDefault(ByteBuffer.wrap(key), 0L);
      if (check != null) {
        CommitsLost.throwIfClaimLost(change.claim(), storedClaim);
      }
      if (storedClaim != change.claim().number()) {
        refused.add(change.claim().lane());
        continue;
      }
      change.chains().forEach(chain -> rows.add(toChainRow(key, chain)));
      rows.addAll(prepareGapIndexRows(transaction, change.claim().lane(), change.chains()));
    }
    upsertChains(transaction, rows);
    return new VerifyingGapStore.Result(refused, locked.server);
  }

  private static List<?> toChainRow(byte[] laneKey, ChainState chain) {
    return List.of(
        laneKey,
        chainKey(chain.source(), chain.epoch()),
        RowKey.truncateName(chain.source()),
        chain.epoch(),
        ChainStateCodec.write(chain));
  }

  public Map<Integer, List<ChainState>> read(String topic, String group) {
    return transactions.run(
        "Reading what group " + group + " has completed of " + topic,
        transaction -> {
          try (PreparedStatement select =
              transaction.prepare(
                  SELECT_CHAINS_OF_GROUP, RowKey.truncateName(topic), RowKey.truncateName(group))) {
            return readChainsByLane(select, topic, group);
          }
        });
  }

  /**
   * Reads the chains of a group. Rows are matched by their lane keys, since stored names may be
   * truncated or equal only in the database's collation.
   */
  private static Map<Integer, List<ChainState>> readChainsByLane(
      PreparedStatement select, String topic, String group) throws SQLException {
    Map<Integer, List<ChainState>> lanes = new HashMap<>();
    try (ResultSet row = select.executeQuery()) {
      while (row.next()) {
        int lane = row.getInt(2);
        if (Arrays.equals(row.getBytes(1), RowKey.of(topic, group, lane))) {
          lanes
              .computeIfAbsent(lane, _ -> new ArrayList<>())
              .add(ChainStateCodec.read(row.getBytes(3)));
        }
      }
    }
    return lanes;
  }

  /** The topics and groups that have claimed a lane, by their stored names. */
  public static List<Map.Entry<String, String>> listGroups(Transaction transaction)
      throws SQLException {
    if (!LANES.isReadable(transaction)) {
      return List.of();
    }
    return transaction
        .queryList(
            "select distinct topic, group_name from " + LANE_TABLE,
            row -> Map.entry(row.getString(1), row.getString(2)))
        .stream()
        .filter(one -> !one.getValue().matches("(?s)bowline-[a-z-]+:.*")) // notes about a group
        .toList();
  }
}
