// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.DrainReport;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.backlog.HeldBacklog;
import io.bowline.consumer.engine.failure.DeadLetterSender;
import io.bowline.consumer.engine.failure.EarlyMessages;
import io.bowline.consumer.engine.failure.ParkedKeys;
import io.bowline.consumer.engine.gap.ConsumerGaps;
import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.gap.NeededGapStore;
import io.bowline.consumer.engine.gap.WatermarkLog;
import io.bowline.consumer.engine.handling.HandlerThreads;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.ArrivalListener;
import io.bowline.consumer.engine.held.EarlierDeliveries;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.FinishedMessages;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.consumer.engine.held.LaneRooms;
import io.bowline.consumer.engine.held.RunnableMessages;
import io.bowline.consumer.engine.held.UnfinishedMessages;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.NeededStore;
import io.bowline.machine.Machine;
import io.bowline.report.SentLog;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Delivery;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Capabilities;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One subscription, from joining to leaving: polls, passes messages to their {@link Arrival},
 * acknowledges. All methods are called by the polling thread. It decides how long a lane drains
 * before it is given up. It runs no user code.
 */
final class PollLoop implements LaneAssignments.Settler {
  private static final Logger log = LoggerFactory.getLogger(PollLoop.class);

  /** How often a subscription that prefetches learns what the handlers need. */
  private static final Duration DEMAND_INTERVAL = Duration.ofMillis(50);

  /** How long finishing waits for retries, once nothing else is left. */
  private static final Duration RETRY_GRACE = Duration.ofSeconds(1);

  /** So many redeliveries of handled messages are not worth a slower hand-over. */
  private static final int FEW_REPEATS = 1_000;

  /** With so many messages in memory, polls do not wait for the gap store. */
  private static final int BACKLOG = 1_000;

  private final ConsumerSettings settings;
  private final HeldMessages held;
  private final MemoryBudget.Share memory;
  private final LaneRooms rooms;
  private final EarlierDeliveries earlier;
  private final GapTracker gaps;
  private final Optional<NeededStore> gapStore;

  private final LaneAssignments lanes;
  private final KeyQueueRunner worker;
  private final Gate gate;
  private final StoreWatch stores;
  private final HealthMonitor monitor;
  private final ConsumerMeters meters;
  private final HeldBacklog heldBacklog;
  private final Machine machine;
  private final Clock clock;
  private final FinishedMessages finished = new FinishedMessages();

  private final Subscription subscription;
  private final LanePausing pausing;
  private final Optional<Prefetching> prefetching;
  private final Arrival arrival;
  private final PollWait pollWait;
  private final boolean holdsLanesAlone;

  private final RunnableMessages runnable;
  private Instant nextDemand = Instant.MIN;

  /** Whether handlers are so quick that a paused lane runs dry while a poll waits. */
  private boolean quick;

  private boolean closed;
  private boolean abandoned;
  private long settled;

  /** Whether a message that was wanted has been acknowledged in this iteration. */
  private boolean moved;

  /**
   * The deliveries that are being passed to their {@link Arrival}, or for which that has failed.
   */
  private List<Delivery> arriving = List.of();

  /** Every wait for handlers ends by then. */
  private Instant leaveBy = Instant.MAX;

  /** When finished messages are saved in the gap store, and so acknowledged. */
  private enum Saving {
    NOW,
    IN_BACKGROUND,
    LATER
  }

  /** What consecutive loops of a consumer share. */
  record Shared(
      HandlerThreads threads,
      KeyQueueRunner worker,
      List<ArrivalListener> listeners,
      @Nullable ParkedKeys parked,
      List<DeadLetterSender> copies,
      EarlyMessages early,
      StoreWatch stores,
      Gate gate,
      HealthMonitor monitor,
      ConsumerMeters meters,
      BacklogMonitor backlog,
      Machine machine,
      EarlierDeliveries earlier,
      MemoryBudget.Share memory) {}

  PollLoop(Transport transport, ConsumerSettings settings, Shared shared, ConsumerGaps lost) {
    this.settings = settings;
    this.machine = shared.machine;
    this.clock = machine.clock();
    this.earlier = shared.earlier;
    this.held = new HeldMessages(shared.earlier, settings.orderPerLane());
    this.memory = shared.memory;
    this.rooms =
        new LaneRooms(
            held,
            settings.subscription().maxUnsettled(),
            memory.bytes(),
            settings.concurrency(),
            shared.worker.largestBatch());
    this.gapStore = NeededGapStore.of(settings.gaps());
    this.gaps =
        new GapTracker(
            lost, held, machine, () -> gapStore.filter(shared.stores::isSilent).isPresent());
    MisplacedMessages misplaced = new MisplacedMessages(shared.meters);
    this.lanes = new LaneAssignments(settings, held, gaps, misplaced, this);
    this.runnable = new RunnableMessages(settings.concurrency());
    this.worker = shared.worker;
    this.gate = shared.gate;
    this.stores = shared.stores;
    this.monitor = shared.monitor;
    this.meters = shared.meters;
    this.heldBacklog = shared.backlog.heldBacklog();
    this.subscription = transport.subscribe(settings.subscription(), lanes);
    this.pausing = Capabilities.lanePausing(subscription);
    this.prefetching = subscription.capability(Prefetching.class);
    this.pollWait = new PollWait(pausing.deliversAfterSettling());
    this.holdsLanesAlone = subscription.holdsLanesAlone();

    gaps.begin(subscription);
    SentLog log = settings.sentLog();
    WatermarkLog sent = log == null ? null : new WatermarkLog(log, shared.threads::execute);
    this.arrival =
        new Arrival(
            settings,
            held,
            gaps,
            misplaced,
            earlier,
            meters,
            worker,
            shared.listeners,
            sent,
            finished::add);
    requireOwnLanes();
    if (shared.parked != null) {
      warnOfSeparateParking();
    }
  }

  private void requireOwnLanes() {
    if (settings.needsOwnLanes() && !holdsLanesAlone) {
      closed = true;
      close();
      throw new IllegalStateException(
          "Consumer %s of %s is not started: order per lane needs one member for each lane, but this broker shares these lanes among members. Leave it out, and give messages that must stay in order the same key"
              .formatted(settings.group(), settings.topic()));
    }
  }

  private void warnOfSeparateParking() {
    if (!holdsLanesAlone) {
      log.warn(
          "Group {} of {}: keys are parked by each member for itself, and this broker shares a lane"
              + " among members: with several members, messages behind a dead letter may be handled"
              + " by another one",
          settings.group(),
          settings.topic());
    }
  }

  /**
   * One iteration: acknowledges finished messages, polls as many as fit, reports gaps.
   *
   * @return a store that this member is cut off from, if it should leave its lanes to others
   */
  Optional<NeededStore> turn() {
    settle(finished.takeAll(), saving());
    int room = room();
    boolean allPaused = room == 0 || rooms.areAllPaused(lanes.owned());
    quick |= rooms.ranDry();
    boolean awaits = allPaused || (quick && rooms.anyCatchesUp());
    if (awaits) {
      awaitRoom(allPaused ? PollWait.FULL : PollWait.CATCH_UP);
      room = room();
    }
    prefetching.ifPresent(this::reportDemand);
    Duration wait = awaits ? Duration.ZERO : pollWait.next(held.messages());
    List<Delivery> deliveries = subscription.poll(room, rooms, wait);
    if (room > 0 && deliveries.isEmpty() && !awaits) {
      gaps.caughtUp(this::wasRead);
    }
    take(deliveries);
    gaps.report();
    if (moved || held.messages() == 0 || gate.isPaused()) {
      moved = false;
      stores.moved();
    }
    if (!monitor.turned(held, settled, subscription)) {
      return Optional.empty();
    }
    meters.seen(held);
    heldBacklog.update(held, holdsLanesAlone ? lanes.owned() : 0, settled);
    return stores.lost(this::standstill).filter(lost -> mayReturnMessages() && mayStayAway());
  }

  private NeededStore.Standstill standstill() {
    IntPredicate full = lane -> rooms.applyAsInt(lane) == 0 || pausing.laneLimit(lane).isPresent();
    // A prefetch does not grow for finished messages, so a few of them stop their lane.
    boolean unsaved =
        held.unsavedLanes().stream().anyMatch(lane -> prefetching.isPresent() || full.test(lane));
    return new NeededStore.Standstill(
        held.list().stream().anyMatch(InFlightMessage::isRunning), unsaved, full);
  }

  /**
   * Where a broker may limit deliveries, an outage returns a message only once. Otherwise it would
   * pass from member to member if all are cut off.
   */
  private boolean mayReturnMessages() {
    return (holdsLanesAlone && prefetching.isEmpty())
        || Stream.concat(arriving.stream(), held.list().stream().map(one -> one.delivery))
            .allMatch(delivery -> delivery.attempt() == 1);
  }

  private boolean mayStayAway() {
    return prefetching.map(Prefetching::mayStayAway).orElse(true);
  }

  private int room() {
    rooms.limitBytes(memory.bytes());
    int room = rooms.update(pausing.laneCount());
    return gate.isPaused() ? 0 : room;
  }

  private void awaitRoom(Duration longest) {
    int enough = rooms.untilRoom();
    int before = held.unfinished();
    Saving saving = saving();
    if (saving == Saving.IN_BACKGROUND && before == 0) {
      int unsaved = held.messages();
      settle(null); // only a save can make room
      if (held.messages() < unsaved) {
        return;
      }
    }
    settle(finished.await(machine, enough, longest), saving);
    quick &= before - held.unfinished() >= enough;
  }

  private Saving saving() {
    if (savesLater()) {
      return Saving.LATER;
    }
    return prefetching.isEmpty() && held.messages() >= BACKLOG ? Saving.IN_BACKGROUND : Saving.NOW;
  }

  /** Finished messages wait for a common save only while they keep no other from arriving. */
  private boolean savesLater() {
    SubscriptionSpec spec = settings.subscription();
    return gaps.collects()
        && prefetching.isEmpty()
        && held.messages() < Math.min(spec.maxUnsettled(), spec.maxSpan()) / 4
        && held.bytes() < memory.bytes() / 4;
  }

  /** Whether whatever the broker had of this lane could arrive. */
  private boolean wasRead(int lane) {
    return rooms.takeUnpaused(lane)
        && pausing.laneLimit(lane).isEmpty()
        && !pausing.fencedLanes().containsKey(lane);
  }

  private void reportDemand(Prefetching ahead) {
    Instant now = clock.instant();
    if (now.isBefore(nextDemand)) {
      return;
    }
    nextDemand = now.plus(DEMAND_INTERVAL);
    boolean wanted = rooms.left() > 0 && !isHalted();
    Set<Integer> starvedLanes = wanted ? runnable.starved(held.all(), now) : Set.of();
    ahead.reportDemand(wanted && running(held.all()) < settings.concurrency(), starvedLanes);
  }

  private boolean isHalted() {
    return gate.isPaused() || gate.state().broken() != null;
  }

  /**
   * Half of the time is left for the handlers that are running at the end. Other lanes are not
   * polled meanwhile.
   */
  @Override
  public Duration finishBeforeLeaving(IntPredicate leaving, Duration longest) {
    if (closed || !(prefetching.isPresent() || wouldRedeliverMany(leaving))) {
      return longest;
    }
    Instant start = clock.instant();
    Instant deadline = in(longest.dividedBy(2));
    Instant graceEnds = in(RETRY_GRACE);
    while (!isHalted() && clock.instant().isBefore(deadline)) {
      int room = rooms.left();
      prefetching.ifPresent(ahead -> take(ahead.takePrefetched(room)));
      List<LaneMessages> left =
          held.all().stream().filter(lane -> leaving.test(lane.lane) && lane.messages > 0).toList();
      if (left.stream().anyMatch(lane -> RunnableMessages.in(lane) > 0)) {
        graceEnds = in(RETRY_GRACE);
      } else if ((left.isEmpty() && room > 0) || !clock.instant().isBefore(graceEnds)) {
        break;
      }
      int share = Math.max(1, left.stream().mapToInt(lane -> lane.messages).sum() / 2);
      settle(finished.await(machine, share, PollWait.BUSY));
    }
    Duration rest = longest.minus(Duration.between(start, clock.instant()));
    return rest.isNegative() ? Duration.ZERO : rest;
  }

  /**
   * Whether many messages were handled ahead of unfinished ones that can be finished now, as with
   * runs of one key. A broker that keeps one position for each lane would deliver them all again.
   */
  private boolean wouldRedeliverMany(IntPredicate leaving) {
    long ahead = 0;
    for (LaneMessages lane : held.all()) {
      InFlightMessage oldest = lane.oldest();
      if (oldest != null && !oldest.isFailing() && leaving.test(lane.lane)) {
        ahead += lane.takenAfter(oldest) + 1 - lane.messages;
      }
    }
    return holdsLanesAlone && ahead > FEW_REPEATS;
  }

  private void take(List<Delivery> deliveries) {
    if (!deliveries.isEmpty()) {
      pollWait.delivered();
      arriving = deliveries;
      arrival.take(deliveries, subscription);
      arriving = List.of();
    }
  }

  private void settle(@Nullable InFlightMessage first) {
    settle(first, Saving.NOW);
  }

  private void settle(@Nullable InFlightMessage first, Saving saving) {
    gaps.attend();
    for (InFlightMessage inFlight = first;
        inFlight != null;
        inFlight = inFlight.takeNextFinished()) {
      if (gaps.saves()) {
        gaps.completed(inFlight);
        held.awaitsSave(inFlight);
      } else {
        accept(inFlight);
      }
    }
    if (gaps.saves()) {
      List<InFlightMessage> saved = gaps.savedInBackground(saving == Saving.NOW);
      saved.forEach(this::accept);
      if (saving == Saving.NOW
          || (saving == Saving.IN_BACKGROUND && saved.isEmpty() && !gaps.saveInBackground())) {
        gaps.saved().forEach(this::accept);
      }
    }
  }

  private void accept(InFlightMessage inFlight) {
    if (inFlight.isControlRecord()) {
      // If the lane is no longer ours, its next owner skips it.
      acknowledge(inFlight);
    } else if (acknowledge(inFlight)) {
      inFlight.acknowledged = true;
      settled++;
      moved |= inFlight.ending() != Ending.FILTERED;
      meters.acknowledged(inFlight);
    } else {
      meters.lost();
      if (inFlight.ending() == Ending.HANDLED) {
        earlier.handled(inFlight.delivery);
      }
      log.debug(
          "{} was processed, but its lane is no longer ours: it will be redelivered",
          inFlight.message);
    }
    held.settled(inFlight);
  }

  /**
   * An abandoned subscription still takes acknowledgements while it closes. But its claims in the
   * gap store are gone by then, and a number that is acknowledged unsaved becomes a false gap.
   */
  private boolean acknowledge(InFlightMessage inFlight) {
    return !(abandoned && gaps.saves()) && subscription.accept(inFlight.delivery);
  }

  @Override
  public void settleUntilIdle(List<LaneMessages> leaving, Duration longest) {
    Instant deadline = in(longest);
    while (running(leaving) > 0 && clock.instant().isBefore(deadline)) {
      settle(finished.await(machine, 1, PollWait.BUSY));
    }
    settle(finished.takeAll());
  }

  @Override
  public void lostLanes() {
    if (stores.reason().isEmpty()) { // otherwise it gave them up, and health says why
      monitor.lostLanes();
    }
  }

  @Override
  public ConsumerMeters meters() {
    return meters;
  }

  private Instant in(Duration wait) {
    Instant then = clock.instant().plusNanos(SteadyClock.nanos(wait));
    return then.isBefore(leaveBy) ? then : leaveBy;
  }

  private static int running(Collection<LaneMessages> lanes) {
    return lanes.stream().mapToInt(LaneMessages::running).sum();
  }

  /**
   * Finishes what the broker has sent ahead, or what many handled messages wait behind. Then starts
   * no more handlers, acknowledges what finishes in time and leaves the group; reports what was not
   * finished.
   *
   * @param settledEarlier how many messages earlier loops acknowledged
   */
  DrainReport drain(Duration longest, long settledEarlier) {
    leaveBy = in(longest);
    // Other transports are not polled meanwhile, which they must bear for as long as in a
    // rebalance.
    Duration finishing =
        prefetching.isPresent()
            ? longest
            : Collections.min(List.of(longest, settings.leaveWithin()));
    whileClosing(() -> finishBeforeLeaving(lane -> true, finishing));
    closed = true;
    List<InFlightMessage> arrived = held.list();
    List<LaneMessages> leaving = held.close();
    whileClosing(() -> awaitRunning(leaving));
    List<InFlightMessage> inMemory = held.list();
    held.remove(held.lanes());
    close(); // revokes the lanes, which acknowledges what has finished since
    int returned = (int) arrived.stream().filter(UnfinishedMessages::isReturned).count();
    UnfinishedMessages left = new UnfinishedMessages(inMemory);
    return new DrainReport(
        settledEarlier + settled, returned, running(leaving), left.byLane(), left.named());
  }

  private void awaitRunning(List<LaneMessages> leaving) {
    while (running(leaving) > 0 && clock.instant().isBefore(leaveBy)) {
      settle(finished.await(machine, 1, PollWait.BUSY));
      if (held.messages() > 0 || prefetching.isEmpty()) { // or it would fetch more to return
        subscription.poll(0, Duration.ZERO);
      }
    }
    settle(finished.takeAll());
  }

  private void whileClosing(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error broken) {
      log.warn(
          "The subscription of group {} to {} failed while it was closing; unacknowledged messages"
              + " will be redelivered",
          settings.group(),
          settings.topic(),
          broken);
    }
  }

  /**
   * Abandons the subscription after this failure.
   *
   * @param rest waits a moment, and returns false if the consumer is being closed
   */
  void abandon(Throwable broken, BooleanSupplier rest) {
    boolean mayReturn = mayReturnMessages();
    Optional<NeededStore> failed = gapStore.filter(store -> gaps.couldNotClaim());
    failed.ifPresent(stores::await);
    dropAll();
    monitor.broke(broken, held);
    failed.ifPresent(store -> whileClosing(() -> awaitClaim(store, mayReturn, rest)));
    close();
  }

  /**
   * Stays in the group until the claim succeeds, or the store counts as lost. Joining anew before
   * that would only cost a rebalance and a delivery of each message.
   */
  private void awaitClaim(NeededStore store, boolean mayReturn, BooleanSupplier rest) {
    do {
      stores.await(store);
      while (stores.isSilent(store)) {
        monitor.standsBy();
        if ((stores.isLost(store) && mayReturn && mayStayAway()) || !rest.getAsBoolean()) {
          return;
        }
        subscription.poll(0, Duration.ZERO);
      }
    } while (gaps.stillCannotClaim());
  }

  /** Leaves the group at once, since nothing can be finished without this store. */
  void leaveWithout(NeededStore lost) {
    stores.await(lost);
    dropAll();
    monitor.standsBy();
    close();
  }

  private void dropAll() {
    closed = true;
    abandoned = true;
    lanes.lost(Set.copyOf(held.lanes()));
    meters.seen(held);
    heldBacklog.update(held, 0, settled);
  }

  private void close() {
    gaps.end();
    try {
      subscription.close();
    } catch (RuntimeException | Error failure) {
      log.warn("Leaving group {} of {} failed", settings.group(), settings.topic(), failure);
    }
  }

  long settled() {
    return settled;
  }
}
