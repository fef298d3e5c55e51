// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The lanes of an outbox and its relays, in one transaction. All times are by the database's clock.
 *
 * <p>A relay waits only for the locks of lanes whose leases it holds, so that a row which another
 * session keeps locked stops no other lane.
 */
public final class OutboxLeaseRows {
  /** How long after its registration has expired the row of a relay is deleted. */
  private static final long EXPIRED_RELAY_RETENTION_MILLIS = Duration.ofMinutes(10).toMillis();

  private static final String RENEW_RELAY_REGISTRATION =
      "update bowline_outbox_relay set alive_until = ? where outbox = ? and relay = ?";
  private static final String INSERT_RELAY =
      "insert into bowline_outbox_relay (alive_until, outbox, relay) values (?, ?, ?)";
  private static final String SELECT_EXPIRED_RELAYS =
      "select relay from bowline_outbox_relay where outbox = ? and alive_until < ?";

  /** Selects the time, the lanes, and the relays as rows of lane -1, in one round trip. */
  private static final String SELECT_LANES_AND_RELAYS =
      "select lane, owner, epoch, free_at, %1$s from bowline_outbox_lane where outbox = ? union all"
          + " select -1, relay, 0, alive_until, %1$s from bowline_outbox_relay where outbox = ?";

  private static final String COUNT_RELAY_ROWS =
      "select count(*) from bowline_outbox_relay where outbox = ? and relay = ?";
  private static final String DELETE_RELAY =
      "delete from bowline_outbox_relay where outbox = ? and relay = ?";
  private static final String RENEW_LEASES =
      "update bowline_outbox_lane set free_at = ? where outbox = ? and lane in (%s)";
  private static final String SELECT_LANES =
      "select lane, owner, epoch, free_at from bowline_outbox_lane where outbox = ? order by lane";
  private static final String INSERT_LANE =
      "insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at)"
          + " values (?, ?, '', 0, 0)";
  private static final String SHORTEN_LEASES =
      "update bowline_outbox_lane set free_at = ? where outbox = ? and free_at > ?";
  private static final String SELECT_FREE_LANES =
      "select lane, epoch from bowline_outbox_lane where outbox = ? and free_at <= ?"
          + " order by outbox, lane";
  private static final String ACQUIRE_LANES =
      "update bowline_outbox_lane set owner = ?, epoch = epoch + 1, free_at = ?"
          + " where outbox = ? and lane in (%s)";
  private static final String RELEASE_LANE =
      "update bowline_outbox_lane set owner = '', free_at = 0"
          + " where outbox = ? and lane = ? and owner = ? and epoch = ?";
  private static final String RELEASE_LANES_OF_RELAY =
      "update bowline_outbox_lane set owner = '', free_at = 0 where outbox = ? and owner = ?";
  private static final String RELEASE_ALL_LANES =
      "update bowline_outbox_lane set owner = '', free_at = 0 where outbox = ?";
  private static final String DELETE_ALL_RELAYS =
      "delete from bowline_outbox_relay where outbox = ?";
  private static final String SELECT_LEASES =
      "select lane, owner, epoch from bowline_outbox_lane where outbox = ? and lane in (%s)"
          + " order by lane";

  private static final String LOCK_LANE =
      "select lane, owner, epoch from bowline_outbox_lane where outbox = ? and lane = ? for update";

  private final Transaction transaction;
  private final String outboxName;

  public OutboxLeaseRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
  }

  private record LaneLeaseRow(int lane, String owner, long leaseEpoch, long freeAtMillis) {
    static LaneLeaseRow fromRow(ResultSet row) throws SQLException {
      return new LaneLeaseRow(row.getInt(1), row.getString(2), row.getLong(3), row.getLong(4));
    }

    LaneLease toLease() {
      return new LaneLease(lane, owner, leaseEpoch);
    }
  }

  public Standing renewLeases(String relay, Duration lease) throws SQLException {
    LeaseSnapshot found = readLanesAndRelays(transaction::forEachRow);
    long now = found.nowMillis;
    long until = now + lease.toMillis();
    long latest = Math.max(until, now + OutboxRelayBuilder.LONGEST_LEASE.toMillis());
    // Some drivers do not count rows whose values did not change.
    if (transaction.update(RENEW_RELAY_REGISTRATION, until, outboxName, relay) == 0
        && transaction.queryLong(COUNT_RELAY_ROWS, outboxName, relay) == 0) {
      transaction.update(INSERT_RELAY, until, outboxName, relay);
      deleteExpiredRelays(now - EXPIRED_RELAY_RETENTION_MILLIS);
    }
    List<LaneLeaseRow> lanes = found.lanes.isEmpty() ? readOrCreateLanes() : found.lanes;
    List<LaneLease> mine = lockLanesOfRelay(lanes, relay, now);
    List<Integer> renewed = laneNumbers(mine);
    SqlInClause.updateInParts(transaction, RENEW_LEASES, renewed, until, outboxName);
    int free = 0;
    boolean clockWentBack = false;
    for (LaneLeaseRow lane : lanes) {
      if (lane.freeAtMillis <= now && !renewed.contains(lane.lane)) {
        free++;
      }
      clockWentBack |= lane.freeAtMillis > latest;
    }
    if (clockWentBack) {
      // Shortens the leases: a running relay renews its own, but a crashed one's would last hours.
      transaction.update(SHORTEN_LEASES, latest, outboxName, latest);
    }
    return new Standing(mine, found.countOtherRelays(relay, latest) + 1, free);
  }

  /**
   * Whether the relay is registered, and its leases and the counts still match {@code
   * lastStanding}.
   */
  public boolean isRelayStatusUnchanged(String relay, Standing lastStanding) throws SQLException {
    LeaseSnapshot found = readLanesAndRelays(transaction::forEachRowWithEarlyCommit);
    List<LaneLeaseRow> leased =
        found.lanes.stream().filter(lane -> lane.freeAtMillis > found.nowMillis).toList();
    List<LaneLease> mine =
        leased.stream()
            .filter(lane -> lane.owner.equals(relay))
            .map(LaneLeaseRow::toLease)
            .toList();
    return found.expiryMillisByRelay.getOrDefault(relay, 0L) > found.nowMillis
        && found.countOtherRelays(relay, Long.MAX_VALUE) + 1 == lastStanding.relays()
        && found.lanes.size() - leased.size() == lastStanding.free()
        && Set.copyOf(mine).equals(Set.copyOf(lastStanding.mine()));
  }

  /**
   * @param expiryMillisByRelay until when each relay is registered
   */
  private record LeaseSnapshot(
      long nowMillis, List<LaneLeaseRow> lanes, Map<String, Long> expiryMillisByRelay) {
    /** Counts the other live relays, except those registered before the clock went back. */
    int countOtherRelays(String relay, long latestPlausibleExpiryMillis) {
      return (int)
          expiryMillisByRelay.entrySet().stream()
              .filter(one -> !one.getKey().equals(relay))
              .filter(one ->
                  one.getValue() > nowMillis && one.getValue() <= latestPlausibleExpiryMillis)
              .count();
    }
  }

  private interface QueryRunner {
    void run(String sql, Transaction.RowConsumer consumer, Object... values) throws SQLException;
  }

  private LeaseSnapshot readLanesAndRelays(QueryRunner query) throws SQLException {
    List<LaneLeaseRow> lanes = new ArrayList<>();
    Map<String, Long> relays = new HashMap<>();
    LongSummaryStatistics times = new LongSummaryStatistics();
    query.run(
        SELECT_LANES_AND_RELAYS.formatted(transaction.dialect().nowMillisSql()),
        row -> {
          times.accept(row.getLong(5));
          if (row.getInt(1) < 0) {
            relays.put(row.getString(2), row.getLong(4));
          } else {
            lanes.add(LaneLeaseRow.fromRow(row));
          }
        },
        outboxName,
        outboxName);
    return new LeaseSnapshot(
        times.getCount() == 0 ? transaction.queryNowMillis() : times.getMax(), lanes, relays);
  }

  private void deleteExpiredRelays(long expiredBeforeMillis) throws SQLException {
    List<String> old =
        transaction.queryList(
            transaction.forUpdateSkipLocked(SELECT_EXPIRED_RELAYS),
            row -> row.getString(1),
            outboxName,
            expiredBeforeMillis);
    transaction.executeBatch(DELETE_RELAY, old, relay -> List.of(outboxName, relay));
  }

  /**
   * Locks the lanes of a relay. Waits only for lanes with an unexpired lease, which the relay's own
   * deletions lock briefly. A lane that stays locked therefore expires, and is skipped from then
   * on.
   */
  private List<LaneLease> lockLanesOfRelay(List<LaneLeaseRow> lanes, String relay, long nowMillis)
      throws SQLException {
    Set<LaneLease> running = new HashSet<>();
    List<Integer> expired = new ArrayList<>();
    for (LaneLeaseRow lane : lanes) {
      if (lane.owner.equals(relay) && lane.freeAtMillis > nowMillis) {
        running.add(lane.toLease());
      } else if (lane.owner.equals(relay)) {
        expired.add(lane.lane);
      }
    }
    List<LaneLease> own = new ArrayList<>(lockLanesAndReturnValidLeases(running));
    lockLanesSkippingLocked(expired).stream()
        .filter(lease -> lease.relay().equals(relay))
        .forEach(own::add);
    own.sort(Comparator.comparingInt(LaneLease::lane));
    return own;
  }

  /** Locks the given lanes, except those that another transaction has locked. */
  private List<LaneLease> lockLanesSkippingLocked(List<Integer> lanes) throws SQLException {
    return SqlInClause.queryInParts(
        transaction,
        transaction.forUpdateSkipLocked(SELECT_LEASES),
        OutboxLeaseRows::readLease,
        lanes,
        outboxName);
  }

  private static List<Integer> laneNumbers(Collection<LaneLease> leases) {
    return leases.stream().map(LaneLease::lane).toList();
  }

  /** Describes the lanes without a lease whose rows other transactions have locked. */
  public Optional<String> describeLockedLanes() throws SQLException {
    long now = transaction.queryNowMillis();
    List<Integer> locked = new ArrayList<>();
    readLanes().stream()
        .filter(lane -> lane.freeAtMillis <= now)
        .forEach(lane -> locked.add(lane.lane));
    locked.removeAll(laneNumbers(lockLanesSkippingLocked(locked)));
    if (locked.isEmpty()) {
      return Optional.empty();
    }
    String query =
        "select distinct "
            + transaction.dialect().lockingSessionIdExpression("l")
            + " from bowline_outbox_lane l where outbox = ? and lane in (%s)";
    List<Long> sessions =
        SqlInClause.queryInParts(transaction, query, row -> row.getLong(1), locked, outboxName);
    sessions.removeIf(session -> session == 0);
    return Optional.of(
        "Lanes %s of outbox %s send nothing, because an open transaction has locked their rows in table bowline_outbox_lane: end %s"
            .formatted(
                locked,
                outboxName,
                sessions.isEmpty() ? "its database session" : "the database sessions " + sessions));
  }

  private List<LaneLeaseRow> readOrCreateLanes() throws SQLException {
    List<LaneLeaseRow> lanes = readLanes();
    if (lanes.isEmpty()) {
      for (int lane = 0; lane < OutboxMessages.LANE_COUNT; lane++) {
        transaction.update(INSERT_LANE, outboxName, lane);
      }
      lanes = readLanes();
    }
    return lanes;
  }

  /** Lists the registered relays with their lanes, including relays whose lease has expired. */
  public List<RelayRegistration> listRelays() throws SQLException {
    LeaseSnapshot found = readLanesAndRelays(transaction::forEachRow);
    List<RelayRegistration> relays = new ArrayList<>();
    found.expiryMillisByRelay.forEach((relay, until) ->
        relays.add(
            new RelayRegistration(
                relay,
                Duration.ofMillis(until - found.nowMillis),
                found.lanes.stream()
                    .filter(one -> one.owner.equals(relay) && one.freeAtMillis > found.nowMillis)
                    .map(LaneLeaseRow::lane)
                    .sorted()
                    .toList())));
    return relays;
  }

  /** Whether a relay has ever used this outbox. */
  public boolean hasLanes() throws SQLException {
    return !readLanes().isEmpty();
  }

  private List<LaneLeaseRow> readLanes() throws SQLException {
    return transaction.queryList(SELECT_LANES, LaneLeaseRow::fromRow, outboxName);
  }

  /** Leases free lanes. Commits to disk, since a crash must not undo a fencing token in use. */
  public List<LaneLease> acquireFreeLanes(String relay, int maxLanes, Duration lease)
      throws SQLException {
    transaction.requireDurableCommit();
    long now = transaction.queryNowMillis();
    int wanted = Math.min(maxLanes, readOrCreateLanes().size());
    String query =
        transaction.forUpdateSkipLocked(transaction.dialect().withLimit(SELECT_FREE_LANES));
    List<LaneLease> taken =
        transaction.queryList(
            query,
            row -> new LaneLease(row.getInt(1), relay, row.getLong(2) + 1),
            outboxName,
            now,
            wanted);
    SqlInClause.updateInParts(
        transaction, ACQUIRE_LANES, laneNumbers(taken), relay, now + lease.toMillis(), outboxName);
    return taken;
  }

  public int releaseLeases(List<LaneLease> leases) throws SQLException {
    int given = 0;
    for (LaneLease lease : leases) {
      given +=
          transaction.update(RELEASE_LANE, outboxName, lease.lane(), lease.relay(), lease.epoch());
    }
    return given;
  }

  public int deregisterRelay(String relay) throws SQLException {
    int free = transaction.update(RELEASE_LANES_OF_RELAY, outboxName, relay);
    return free + transaction.update(DELETE_RELAY, outboxName, relay);
  }

  public int deregisterAllRelays() throws SQLException {
    int relays = transaction.update(DELETE_ALL_RELAYS, outboxName);
    return relays + transaction.update(RELEASE_ALL_LANES, outboxName);
  }

  /** Whether the lease is still valid; if so, no relay can take the lane before the commit. */
  boolean lockLaneIfLeaseValid(LaneLease lease) throws SQLException {
    return !lockLanesAndReturnValidLeases(Set.of(lease)).isEmpty();
  }

  /** Returns the leases that are still valid; no relay can take their lanes before the commit. */
  Set<LaneLease> lockLanesAndReturnValidLeases(Set<LaneLease> leases) throws SQLException {
    Set<LaneLease> held = new HashSet<>(lockInOrder(laneNumbers(leases)));
    held.retainAll(leases);
    return held;
  }

  /** Locks lanes in ascending order, to avoid deadlocks, and returns their leases. */
  private List<LaneLease> lockInOrder(List<Integer> lanes) throws SQLException {
    if (lanes.isEmpty() || !transaction.dialect().waitsForLocksOfScannedRows()) {
      return SqlInClause.queryInParts(
          transaction,
          SELECT_LEASES + " for update",
          OutboxLeaseRows::readLease,
          lanes,
          outboxName);
    }
    String oneByOne =
        String.join(" union all ", Collections.nCopies(lanes.size(), "(" + LOCK_LANE + ")"));
    Object[] keys =
        lanes.stream().sorted().flatMap(lane -> Stream.<Object>of(outboxName, lane)).toArray();
    return transaction.queryList(oneByOne, OutboxLeaseRows::readLease, keys);
  }

  private static LaneLease readLease(ResultSet row) throws SQLException {
    return new LaneLease(row.getInt(1), row.getString(2), row.getLong(3));
  }

  /** Locks the lane's row in {@code bowline_outbox_lane} until the transaction ends. */
  void lockLaneRow(int lane) throws SQLException {
    transaction.execute(LOCK_LANE, outboxName, lane);
  }
}
