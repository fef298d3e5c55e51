// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.AtRisk;
import io.bowline.engine.Internal;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.gap.engine.VerifyingGapStore;
import io.bowline.jdbc.engine.gap.GapRows;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.move.engine.PlacementStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;

/**
 * Stores which sequence numbers of each chain a group has completed, in the tables {@code
 * bowline_gap_lane} and {@code bowline_gap_chain} ({@link JdbcSchema}). It keeps all chains of a
 * lane that have missing numbers, and about {@value #MAX_CHAINS_OF_LANE} others. A save of up to
 * 512 lanes is one transaction of two round trips and a commit. A consumer adds one more, to notice
 * if the database has lost commits. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if a table is missing,
 * an IllegalStateException names the statements to run. A statement may take 5 s. The data source
 * itself limits how long getting a connection takes; set it to a few seconds, since the consumer
 * waits for it.
 */
@SuppressWarnings(
    "exports") // the placement store and the verified save are for Bowline's own modules
public final class JdbcGapStore
    implements GapStore, VerifyingGapStore, AtRisk, PlacementStore.Source {
  /**
   * How many chains of a lane are kept when old ones are deleted, besides those with missing
   * numbers.
   */
  public static final int MAX_CHAINS_OF_LANE = ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS;

  private final JdbcTransactionRunner transactions;
  private final GapRows rows;
  private final PlacementStore placements;

  private JdbcGapStore(DataSource database) {
    placements = new JdbcBrokerPlacementStore(database);
    transactions = new JdbcTransactionRunner(database, GapRows.LANES, GapRows.CHAINS);
    rows = new GapRows(transactions);
  }

  /** A store in this database, which is not used before the first call. */
  public static JdbcGapStore in(DataSource database) {
    return new JdbcGapStore(database);
  }

  @Override
  public Claim claim(GroupLane lane) {
    return rows.claim(lane);
  }

  @Override
  public Claim claimPart(GroupLane lane, Set<Gap.Chain> wantedChains) {
    return rows.claimPart(lane, wantedChains);
  }

  @Override
  public Optional<ChainState> find(Gap.Chain chain) {
    return rows.find(chain);
  }

  @Override
  public void trim(Claim claim) {
    rows.trim(claim);
  }

  @Override
  public boolean save(Claim claim, List<ChainState> changedChains) {
    return saveAll(List.of(new Change(claim, changedChains))).isEmpty();
  }

  @Override
  public Set<GroupLane> saveAll(List<Change> changes) {
    return rows.saveAll(changes);
  }

  /**
   * Saves as {@link #saveAll} does, unless the database has lost commits.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public VerifyingGapStore.Result verifyAndSaveAll(
      VerifyingGapStore.Check check, List<Change> changes) {
    return rows.verifyAndSaveAll(check, changes);
  }

  @Override
  public Map<Integer, List<ChainState>> read(String topic, String group) {
    return rows.read(topic, group);
  }

  /**
   * The store that records which broker the saved gap state belongs to.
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
    return transactions.unsafeSettingWarnings();
  }
}
