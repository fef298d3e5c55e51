// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.leases;

import io.bowline.engine.LeaseMargin;
import io.bowline.engine.Plural;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.move.engine.RelayBrokerChangeHold;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.lane.RelayLane;
import io.bowline.outbox.engine.lane.RelayLeaseValidity;
import io.bowline.outbox.engine.lane.RelayWarningLog;
import io.bowline.outbox.engine.reading.OutboxReadScheduler;
import io.bowline.outbox.engine.sending.RelayBrokerReachability;
import io.bowline.outbox.engine.sending.RelaySendStall;
import io.bowline.producer.engine.RelayProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which lanes of the outbox this relay has: registers the relay in the store, renews its
 * leases, and takes or releases lanes until each relay has its share. Reads no rows. One thread
 * calls {@link #renewUntilStopped}; any thread may call the other methods.
 */
public final class RelayLeaseCoordinator {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** How often per lease duration the leases are renewed and the lanes rebalanced. */
  private static final int RENEWALS_PER_LEASE = 10;

  /** The relay of an idle outbox runs only every third renewal. */
  private static final int IDLE_RENEWAL_INTERVAL_FACTOR = 3;

  /**
   * The relay looks for locks only after it got too few lanes this many times in a row, since
   * competing relays cause that too.
   */
  private static final int SHORTFALLS_BEFORE_LOCK_CHECK = 3;

  /**
   * The very short lease with which a relay registers only to see whether other relays run. It
   * expires before they count it.
   */
  private static final Duration PEER_CHECK_LEASE = Duration.ofMillis(1);

  /** Renewal counts as hung if no iteration has ended for the lease duration plus 10 s. */
  private static final long HUNG_RENEWAL_MARGIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String relayId;
  private final String outboxLabel;
  private final OutboxStore store;
  private final Duration leaseDuration;
  private final Machine machine;
  private final SteadyClock clock;
  private final RelayProducer producer;
  private final RelayBrokerChangeHold brokerChangeHold;
  private final RelayLeaseValidity leaseValidity;
  private final OutboxReadScheduler readScheduler;
  private final RelayBrokerReachability brokerReachability;
  private final RelayWarningLog relayLog;
  private final List<RelayLane> lanes;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);

  /** Whether the relay has deregistered, since it is cut off from its broker or is on hold. */
  private volatile boolean deregistered;

  private volatile int relayCount = 1;

  /** When a relay that is cut off from its broker next checks whether other relays still run. */
  private long nextPeerCheckNanos;

  /** The result of the last renewal; null if it failed, ended early or found free lanes. */
  private @Nullable Standing lastStableLaneDistribution;

  private int consecutiveLaneShortfalls;
  private volatile Optional<String> lockedLanesProblem = Optional.empty();
  private volatile boolean starting = true;

  private volatile boolean lastRenewalSucceeded = true;

  /** When the last iteration of {@link #renewUntilStopped} ended. */
  private volatile long iterationEndedNanos;

  /** When the last renewal that has ended began. */
  private volatile long lastFinishedRenewalStartNanos;

  private volatile boolean everOwnedLane;
  private volatile boolean closing;
  private volatile boolean stopped;

  /**
   * @param relayId the name of this relay in the store
   */
  public RelayLeaseCoordinator(
      String relayId,
      String outboxLabel,
      OutboxStore store,
      Duration leaseDuration,
      Machine machine,
      SteadyClock clock,
      RelayProducer producer,
      RelayBrokerChangeHold brokerChangeHold,
      RelayLeaseValidity leaseValidity,
      OutboxReadScheduler readScheduler,
      RelayBrokerReachability brokerReachability,
      RelayWarningLog relayLog,
      List<RelayLane> lanes) {
    this.relayId = relayId;
    this.outboxLabel = outboxLabel;
    this.store = store;
    this.leaseDuration = leaseDuration;
    this.machine = machine;
    this.clock = clock;
    this.producer = producer;
    this.brokerChangeHold = brokerChangeHold;
    this.brokerReachability = brokerReachability;
    this.relayLog = relayLog;
    this.readScheduler = readScheduler;
    this.leaseValidity = leaseValidity;
    this.lanes = lanes;
    this.iterationEndedNanos = clock.nanos();
    this.nextPeerCheckNanos = iterationEndedNanos;
    this.lastFinishedRenewalStartNanos = iterationEndedNanos - 1;
  }

  /** Renews the leases at intervals, until {@link #stop}. */
  public void renewUntilStopped() {
    int skipped = 0;
    boolean asked = true;
    while (!stopped) {
      if (asked || ++skipped == IDLE_RENEWAL_INTERVAL_FACTOR || !canSkipRenewal()) {
        skipped = 0;
        long begun = clock.nanos();
        renewAndRebalance();
        lastFinishedRenewalStartNanos = begun;
      }
      iterationEndedNanos = clock.nanos();
      try {
        asked = machine.poll(wakeUps, leaseDuration.dividedBy(RENEWALS_PER_LEASE)) != null;
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Whether an idle relay may skip a renewal. Reads the leases, so as not to delay a takeover. */
  private boolean canSkipRenewal() {
    Standing known = lastStableLaneDistribution;
    boolean idle =
        readScheduler.isIdle(clock.nanos())
            && lanes.stream().noneMatch(RelayLane::hasUnfinishedRows);
    if (!idle || known == null || countLeasedLanes() != known.mine().size()) {
      return false;
    }
    try {
      return countLeasedLanes() == lanes.size() || store.isUnchanged(relayId, known);
    } catch (RuntimeException | Error failure) {
      log.debug("The leases of outbox {} could not be read", outboxLabel, failure);
      return false;
    }
  }

  /**
   * Withdraws pending sends while the leases have expired and other relays may take the lanes. Not
   * for the thread of {@link #renewUntilStopped}, which may be waiting for the store at that time.
   */
  public void withdrawSendsIfExpired() {
    if (relayCount > 1 && !leaseValidity.isValid()) {
      producer.withdrawSends();
    }
  }

  /** Makes the next renewal begin at once. */
  public void renewNow() {
    wakeUps.offer(true);
  }

  /** Starts a renewal at once, and returns a test of whether it has ended. */
  public BooleanSupplier triggerAndWatchRenewal() {
    long asked = clock.nanos();
    renewNow();
    return () -> lastFinishedRenewalStartNanos - asked >= 0;
  }

  /** Whether this relay knows of no other one. */
  public boolean isLastRelay() {
    return relayCount <= 1;
  }

  public boolean hasEverOwnedLane() {
    return everOwnedLane;
  }

  /** Peers that never left this relay a lane do not count, since they may be dead. */
  public boolean hasPeers() {
    return !isLastRelay() && everOwnedLane;
  }

  /** Asks the store whether no other relay is registered. Only for a relay that has closed. */
  public boolean checkIfPeersHaveLeft() {
    Standing standing = store.beat(relayId, PEER_CHECK_LEASE);
    store.leave(relayId);
    return standing.relays() <= 1;
  }

  /** Whether the relay is registered, and its leases have not expired. */
  public boolean canSend() {
    return !deregistered && leaseValidity.isValid();
  }

  /** Stops the relay from taking lanes; the leases that it holds are still renewed. */
  public void beginClosing() {
    closing = true;
  }

  /** Ends {@link #renewUntilStopped} after any renewal that is under way. */
  public void stop() {
    stopped = true;
    renewNow();
  }

  /** Whether the first renewal has not ended yet. */
  public boolean isStarting() {
    return starting;
  }

  /** False if the last renewal has failed, or the store has not answered the current one. */
  public boolean isRenewalHealthy() {
    return lastRenewalSucceeded
        && clock.nanos() - iterationEndedNanos
            < leaseDuration.toNanos() + HUNG_RENEWAL_MARGIN_NANOS;
  }

  /** The problem for the relay's health if locks keep it from taking its share of the lanes. */
  public Optional<String> healthProblem() {
    return lockedLanesProblem;
  }

  private void renewAndRebalance() {
    lastStableLaneDistribution = null;
    try {
      boolean cutOff =
          brokerReachability.checkIfMustYieldLanes(
              relayCount > 1 ? findNewestStall() : null, clock.nanos());
      // Checked before the relay registers, since other relays would release lanes for it.
      if ((cutOff && deregistered && !checkIfLastRelay())
          || ((deregistered || starting) && brokerChangeHold.mustWait(starting))) {
        deregistered = true;
        starting = false;
        lastRenewalSucceeded = true;
        return;
      }
      long begun = clock.nanos();
      Standing standing = store.beat(relayId, leaseDuration);
      // A topic's move proceeds once no relay is registered, so a relay that registers again must
      // check for a move.
      boolean waits = brokerChangeHold.mustWait(deregistered || !leaseValidity.isValid());
      if (waits && (deregistered || !leaseValidity.isValid() || standing.mine().isEmpty())) {
        deregisterRelay();
        return;
      }
      if (cutOff && standing.relays() > 1) {
        yieldLanesToPeers();
        return;
      }
      deregistered = false;
      // Lost leases are dropped before the validity is extended, or they would briefly count as
      // valid.
      dropLostLeases(standing);
      leaseValidity.extendTo(begun + LeaseMargin.usableNanos(leaseDuration));
      lastRenewalSucceeded = true;
      starting = false;
      relayCount = standing.relays();
      readScheduler.setRelayCount(relayCount);
      adoptLeases(standing);
      if (waits) {
        lanes.stream()
            .filter(RelayLane::isLeasedAndNotReleasing)
            .forEach(RelayLane::beginLeaseRelease);
      } else if (!closing) {
        rebalanceLanes(standing);
        lastStableLaneDistribution = standing.free() == 0 ? standing : null;
      }
    } catch (RuntimeException | Error failure) {
      lastRenewalSucceeded = false;
      starting = false;
      throttledLog.warn(
          "The leases of relay {} of outbox {} could not be renewed, which is retried in {};"
              + " after they expire, it sends nothing. Check the database",
          relayId,
          outboxLabel,
          leaseDuration.dividedBy(RENEWALS_PER_LEASE),
          failure);
    }
  }

  private @Nullable RelaySendStall findNewestStall() {
    return lanes.stream()
        .filter(RelayLane::isLeasedAndNotReleasing)
        .flatMap(lane -> lane.stalls().stream())
        .max((one, other) -> Long.signum(one.sinceNanos() - other.sinceNanos()))
        .map(stall -> stall.withCauseFrom(producer))
        .orElse(null);
  }

  /**
   * Leaves the lanes to other relays, and withdraws pending sends, which would arrive long after
   * the next relay has sent later messages of their keys.
   */
  private void yieldLanesToPeers() {
    log.warn(
        "Relay {} of outbox {}: {}",
        relayId,
        outboxLabel,
        brokerReachability.reasonToYieldLanes().orElse(""));
    lanes.forEach(RelayLane::loseLease);
    producer.withdrawSends();
    nextPeerCheckNanos = clock.nanos(); // the other relays may deregister at the same moment
    deregisterRelay();
  }

  /**
   * Whether no other relay is registered and lanes are free. The last relay takes the lanes even if
   * it seems cut off from its broker, so that a false diagnosis stops no outbox. At the same
   * intervals it checks whether the relay's back-off can end.
   */
  private boolean checkIfLastRelay() {
    if (clock.nanos() - nextPeerCheckNanos < 0) {
      return false;
    }
    nextPeerCheckNanos =
        clock.nanos() + IDLE_RENEWAL_INTERVAL_FACTOR * leaseDuration.toNanos() / RENEWALS_PER_LEASE;
    brokerReachability.endBackoffIfCauseIsGone(() -> store.pending(1).oldest(), clock.nanos());
    Standing standing = store.beat(relayId, PEER_CHECK_LEASE);
    return standing.relays() <= 1 && standing.free() > 0;
  }

  /** Deregisters, so that the other relays get all lanes. */
  private void deregisterRelay() {
    lanes.forEach(RelayLane::loseLease);
    store.leave(relayId);
    deregistered = true;
    starting = false;
  }

  /** Drops the leases that the store no longer lists for this relay. */
  private void dropLostLeases(Standing standing) {
    List<Integer> lost = new ArrayList<>();
    for (RelayLane lane : lanes) {
      LaneLease known = lane.lease();
      if (known != null && !standing.mine().contains(known)) {
        lost.add(known.lane());
        lane.loseLease();
      }
    }
    if (!lost.isEmpty()) {
      relayLog.logLanesLostToOtherRelay(lost);
    }
  }

  /** Adopts the leases that the store lists for this relay, and resumes unfinished releases. */
  private void adoptLeases(Standing standing) {
    for (LaneLease lent : standing.mine()) {
      RelayLane lane = lanes.get(lent.lane());
      if (lane.lease() == null && lane.isReleasing()) {
        store.giveBack(List.of(lent));
      } else if (lane.lease() == null) {
        grantLeases(List.of(lent));
      } else if (lane.isReleasing()) {
        // The lane's release may have stopped at an expired lease or a failure of the store. No
        // other relay can take the lane while this one renews its lease.
        lane.scheduleTask();
      }
    }
  }

  private void rebalanceLanes(Standing standing) {
    int mine = countLeasedLanes();
    RelayRebalancePlan share = RelayRebalancePlan.of(lanes.size(), mine, standing);
    List<LaneLease> taken =
        share.lanesToTake() > 0
            ? store.take(relayId, share.lanesToTake(), leaseDuration)
            : List.of();
    if (!taken.isEmpty()) {
      grantLeases(taken);
      log.info(
          "Relay {} took {} of outbox {}", relayId, Plural.of(taken.size(), "lane"), outboxLabel);
    }
    consecutiveLaneShortfalls =
        taken.size() < share.lanesToTake()
            ? Math.min(consecutiveLaneShortfalls + 1, SHORTFALLS_BEFORE_LOCK_CHECK)
            : 0;
    lockedLanesProblem =
        consecutiveLaneShortfalls == SHORTFALLS_BEFORE_LOCK_CHECK
            ? store.lockedLanes()
            : Optional.empty();
    if (lockedLanesProblem.isPresent()) {
      throttledLog.warn("{}", lockedLanesProblem.get());
    }
    lanes.stream()
        .filter(RelayLane::canRelease)
        .limit(share.lanesToRelease())
        .forEach(RelayLane::beginLeaseRelease);
  }

  private void grantLeases(List<LaneLease> leases) {
    everOwnedLane = true;
    producer.lookUpLanesAgain();
    leases.forEach(lent -> lanes.get(lent.lane()).grantLease(lent));
  }

  /** How many lanes the relay has leased and is not releasing. */
  public int countLeasedLanes() {
    return (int) lanes.stream().filter(RelayLane::isLeasedAndNotReleasing).count();
  }
}
