// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.AtRisk;
import io.bowline.engine.Internal;
import io.bowline.engine.Purging;
import io.bowline.jdbc.engine.deferred.AbandonedMarks;
import io.bowline.jdbc.engine.durable.H2File;
import io.bowline.jdbc.engine.move.PlacementRows;
import io.bowline.jdbc.engine.outbox.ConfirmedDeletion;
import io.bowline.jdbc.engine.outbox.IdleKeys;
import io.bowline.jdbc.engine.outbox.LaneScan;
import io.bowline.jdbc.engine.outbox.NumberRows;
import io.bowline.jdbc.engine.outbox.OutboxLanes;
import io.bowline.jdbc.engine.outbox.OutboxParking;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.outbox.OutboxSchedule;
import io.bowline.jdbc.engine.outbox.OutboxSettings;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.Purge;
import io.bowline.jdbc.engine.sql.Transactions;
import io.bowline.move.engine.PlacementStore;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Pending;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.outbox.engine.store.Seeks;
import io.bowline.report.SentMark.SentChain;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;

/**
 * The operations of a {@link JdbcOutbox} that only relays call. They are public because a relay
 * takes the outbox as its store, and hidden from the Javadoc.
 */
@SuppressWarnings("deprecation") // the superseded methods of a store keep working
abstract class RelayOperations implements SeekableOutboxStore, AtRisk, PlacementStore.Source {
  private static final Duration PURGE_INTERVAL = Duration.ofMinutes(1);

  final DataSource database;
  final String name;
  final Set<Runnable> listeners;
  final OutboxSettings settings;
  final Transactions transactions;
  final OutboxSchedule schedule;
  private final Transactions numberTransactions;
  private final AbandonedMarks abandonedMarks;

  RelayOperations(
      DataSource database, String name, Set<Runnable> listeners, OutboxSettings settings) {
    this.database = database;
    this.name = name;
    this.listeners = listeners;
    this.settings = settings;
    this.transactions = new Transactions(database, settings.tablesForRelay());
    this.numberTransactions = new Transactions(database, OutboxTables.NUMBERS);
    this.abandonedMarks = new AbandonedMarks(transactions, name, settings.source());
    this.schedule = new OutboxSchedule(database, name, settings);
  }

  /**
   * Runs a transaction on the waiting rows. Their table is nearly always analyzed while it is
   * almost empty, and plans for such a table would scan all of a backlog for each lane.
   */
  final <T> T runUsingIndexes(String what, Transactions.Work<T> work) {
    return transactions.run(
        what,
        t -> {
          t.forceIndexes();
          return work.runIn(t);
        });
  }

  final OutboxLedger newLedger() {
    return new OutboxLedger(
        new Transactions(database, OutboxTables.ROWS, OutboxTables.SENT),
        name,
        settings.source(),
        () -> listeners.forEach(Runnable::run));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Listening listen(Runnable woken) {
    Runnable own = () -> woken.run(); // a separate object for each relay
    listeners.add(own);
    List<Purge> purges = new ArrayList<>();
    Duration kept = settings.sentRetention();
    if (kept != null) {
      purges.add(newLedger().startPurge(kept, PURGE_INTERVAL));
    }
    String source = settings.source();
    if (source != null && !settings.keyIdleTimeByTopic().isEmpty()) {
      purges.add(IdleKeys.startPurge(transactions, name, source, settings.keyIdleTimeByTopic()));
    }
    if (source != null && !(database instanceof H2File)) {
      purges.add(abandonedMarks.startSearches());
    }
    return new RelayPurges(purges, () -> listeners.remove(own));
  }

  /** The purges that run as long as a relay listens. */
  private record RelayPurges(List<Purge> purges, Runnable removeListener)
      implements Listening, Purging {
    @Override
    public Duration purgeLag() {
      return purges.stream().map(Purge::purgeLag).max(Duration::compareTo).orElse(Duration.ZERO);
    }

    @Override
    public void close() {
      removeListener.run();
      purges.forEach(Purge::close);
    }
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public int lanes() {
    return OutboxMessages.LANES;
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public boolean numbered() {
    return settings.source() != null;
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Standing beat(String relay, Duration lease) {
    return transactions.run(
        "Renewing the lanes of outbox " + name,
        t -> new OutboxLanes(t, name).renewLeases(relay, lease));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public boolean isUnchanged(String relay, Standing known) {
    return transactions.run(
        "Reading the lanes of outbox " + name,
        t -> new OutboxLanes(t, name).isUnchanged(relay, known));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public List<LaneLease> take(String relay, int most, Duration lease) {
    return transactions.run(
        "Taking lanes of outbox " + name,
        t -> new OutboxLanes(t, name).acquireFreeLanes(relay, most, lease));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Optional<String> lockedLanes() {
    return transactions.run(
        "Finding locked lanes of outbox " + name,
        t -> new OutboxLanes(t, name).describeLockedLanes());
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public void giveBack(List<LaneLease> leases) {
    transactions.run(
        "Releasing lanes of outbox " + name, t -> new OutboxLanes(t, name).releaseLeases(leases));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public void leave(String relay) {
    transactions.run(
        "Leaving outbox " + name, t -> new OutboxLanes(t, name).deregisterRelay(relay));
  }

  /** Ends all leases: their owners cannot be running any more. */
  void freeLanes() {
    transactions.run("Freeing outbox " + name, t -> new OutboxLanes(t, name).deregisterAllRelays());
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public List<Integer> ready(String relay) {
    return runUsingIndexes(
        "Querying outbox " + name, t -> new OutboxRows(t, name).findLanesWithRows(relay));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public List<OutboxRow> read(LaneLease lease, int most, long bytes) {
    return readFirst(List.of(lease), most, bytes).getOrDefault(lease, List.of());
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Map<LaneLease, List<OutboxRow>> readUnknown(List<LaneRead> lanes, long bytes) {
    return readFrom(lanes.stream().map(LaneSeek::fromStart).toList(), bytes).rows();
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public LanePages readFrom(List<LaneSeek> seeks, long bytes) {
    return runUsingIndexes("Reading outbox " + name, t -> new LaneScan(t, name).read(seeks, bytes));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Map<LaneLease, List<OutboxRow>> readFirst(List<LaneLease> leases, int most, long bytes) {
    return readUnknown(
        leases.stream().map(lease -> new LaneRead(lease, Map.of(), 0, most)).toList(), bytes);
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Map<LaneLease, List<OutboxRow>> readAfter(
      Map<LaneLease, Long> positions, int most, long bytes) {
    List<LaneSeek> seeks = new ArrayList<>();
    positions.forEach((lease, id) -> seeks.add(Seeks.after(lease, id, Set.of(), most)));
    return readFrom(seeks, bytes).rows();
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public List<OutboxRow> readExcept(
      LaneLease lease, Set<SequenceKey> keys, long after, int most, long bytes) {
    return readFrom(List.of(Seeks.after(lease, after, keys, most)), bytes)
        .rows()
        .getOrDefault(lease, List.of());
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public long sumOfIds(LaneLease lease, long last) {
    return runUsingIndexes(
        "Checking lane " + lease.lane() + " of outbox " + name,
        t -> new LaneScan(t, name).sumOfIds(lease.lane(), last, List.of()));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public boolean finish(LaneLease lease, List<Long> ids) {
    return finishAll(Map.of(lease, ids)).isEmpty();
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Set<LaneLease> finishAll(Map<LaneLease, List<Long>> confirmed) {
    return runUsingIndexes(
        "Deleting sent messages of outbox " + name,
        t -> new ConfirmedDeletion(t, name, keepsSent()).deleteByIds(confirmed));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
    return runUsingIndexes(
        "Deleting sent messages of outbox " + name,
        t -> new ConfirmedDeletion(t, name, keepsSent()).deleteIfUnchanged(confirmed));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public boolean keepsSent() {
    return settings.sentRetention() != null;
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public void recordNumbers(Map<SentChain, Map<Long, String>> confirmed) {
    numberTransactions.run(
        "Recording the lane numbers of outbox " + name,
        t -> new NumberRows(t, name).recordNumbers(confirmed));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public boolean park(LaneLease lease, OutboxRow row, String reason) {
    return transactions.run(
        "Parking row " + row.id() + " of outbox " + name,
        t -> new OutboxParking(t, name).park(lease, row, reason));
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public Pending pending(int most) {
    Pending pending =
        runUsingIndexes("Counting outbox " + name, t -> new OutboxRows(t, name).countPending(most));
    if (pending.rows() > 0) {
      abandonedMarks.requestSearch();
    }
    return pending;
  }

  /**
   * @hidden
   */
  @Internal
  @Override
  public int releaseDue() {
    return schedule.releaseDue();
  }

  /**
   * The records of the broker that this state belongs to.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  @SuppressWarnings("exports")
  public Optional<PlacementStore> placements() {
    // A durable producer's file is locked, so no command could release its relay.
    return database instanceof H2File ? Optional.empty() : Optional.of(new PlacementRows(database));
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
