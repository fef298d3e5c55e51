// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.DrainReport;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.gap.NeededGapStore;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.consumer.engine.held.RunnableMessages;
import io.bowline.consumer.engine.held.UnfinishedMessages;
import io.bowline.engine.NeededStore;
import io.bowline.machine.Machine;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Prefetching;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives up lanes, or the whole subscription: in a rebalance, when the consumer closes, after a
 * failure, and when the member is cut off from a store. It decides how long handlers may finish
 * before that. Confined to the polling thread.
 */
final class Departure implements LaneAssignments.Leaving {
  private static final Logger log = LoggerFactory.getLogger(Departure.class);

  /** How long a member that gives up lanes waits for retries, once no other message is left. */
  private static final Duration RETRY_GRACE = Duration.ofSeconds(1);

  /**
   * Up to this many redeliveries of handled messages are accepted rather than slowing down the
   * hand-over of a lane.
   */
  private static final int FEW_REPEATS = 1_000;

  private final ConsumerSettings settings;
  private final Gate gate;
  private final HealthMonitor monitor;
  private final ConsumerMeters meters;
  private final BacklogMonitor backlog;
  private final Subscribed subscribed;
  private final Arrival arrival;
  private final Settlement settlement;
  private final HeldMessages held;
  private final StoreWatch stores;
  private final Clock clock;

  private boolean closed;

  /** The time by which every wait for handlers must end. */
  private Instant leaveBy = Instant.MAX;

  Departure(
      ConsumerSettings settings,
      Gate gate,
      HealthMonitor monitor,
      ConsumerMeters meters,
      BacklogMonitor backlog,
      StoreWatch stores,
      Machine machine,
      Subscribed subscribed,
      Arrival arrival,
      Settlement settlement) {
    this.settings = settings;
    this.gate = gate;
    this.monitor = monitor;
    this.meters = meters;
    this.backlog = backlog;
    this.subscribed = subscribed;
    this.arrival = arrival;
    this.settlement = settlement;
    this.held = subscribed.held();
    this.stores = stores;
    this.clock = machine.clock();
  }

  /** A store that this member is cut off from, if it should leave its lanes to others. */
  Optional<NeededStore> lostStore() {
    return stores.lost(this::standstill).filter(lost -> mayReturnMessages() && mayStayAway());
  }

  private NeededStore.Standstill standstill() {
    IntPredicate full =
        lane ->
            subscribed.rooms().applyAsInt(lane) == 0
                || subscribed.pausing().laneLimit(lane).isPresent();
    // A prefetch does not grow for finished messages, so a few of them stop their lane.
    boolean unsaved =
        held.unsavedLanes().stream().anyMatch(lane -> subscribed.prefetches() || full.test(lane));
    return new NeededStore.Standstill(
        held.list().stream().anyMatch(InFlightMessage::isRunning), unsaved, full);
  }

  /**
   * Where a broker may limit deliveries, an outage returns a message only once. Otherwise it would
   * pass from member to member if all are cut off.
   */
  private boolean mayReturnMessages() {
    return (subscribed.holdsLanesAlone() && !subscribed.prefetches())
        || Stream.concat(
                arrival.unfinished().stream(), held.list().stream().map(one -> one.delivery))
            .allMatch(delivery -> delivery.attempt() == 1);
  }

  private boolean mayStayAway() {
    return subscribed.prefetching().map(Prefetching::mayStayAway).orElse(true);
  }

  /**
   * Finishes the messages of the leaving lanes for up to half of the time, and keeps the other half
   * for handlers that are still running then. Other lanes are not polled meanwhile.
   */
  @Override
  public Duration finishBeforeLeaving(IntPredicate leaving, Duration longest) {
    if (closed || !(subscribed.prefetches() || wouldRedeliverMany(leaving))) {
      return longest;
    }
    Instant start = clock.instant();
    Instant deadline = in(longest.dividedBy(2));
    Instant graceEnds = in(RETRY_GRACE);
    while (!gate.isHalted() && clock.instant().isBefore(deadline)) {
      int room = subscribed.rooms().left();
      subscribed.prefetching().ifPresent(ahead -> arrival.take(ahead.takePrefetched(room)));
      List<LaneMessages> left =
          held.all().stream().filter(lane -> leaving.test(lane.lane) && lane.messages > 0).toList();
      if (left.stream().anyMatch(lane -> RunnableMessages.in(lane) > 0)) {
        graceEnds = in(RETRY_GRACE);
      } else if ((left.isEmpty() && room > 0) || !clock.instant().isBefore(graceEnds)) {
        break;
      }
      int share = Math.max(1, left.stream().mapToInt(lane -> lane.messages).sum() / 2);
      settlement.awaitAndSettleAll(share);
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
    return subscribed.holdsLanesAlone() && ahead > FEW_REPEATS;
  }

  @Override
  public void settleUntilIdle(List<LaneMessages> leaving, Duration longest) {
    Instant deadline = in(longest);
    while (LaneMessages.running(leaving) > 0 && clock.instant().isBefore(deadline)) {
      settlement.awaitAndSettleAll(1);
    }
    settlement.settleAll();
  }

  private Instant in(Duration wait) {
    Instant then = clock.instant().plusNanos(SteadyClock.nanos(wait));
    return then.isBefore(leaveBy) ? then : leaveBy;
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
    // A transport that does not prefetch is not polled while messages are finished, so that may
    // take only as long as in a rebalance.
    Duration finishing =
        subscribed.prefetches()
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
        settledEarlier + settlement.settled(),
        returned,
        LaneMessages.running(leaving),
        left.byLane(),
        left.named());
  }

  private void awaitRunning(List<LaneMessages> leaving) {
    while (LaneMessages.running(leaving) > 0 && clock.instant().isBefore(leaveBy)) {
      settlement.awaitAndSettleAll(1);
      // An empty prefetch would refill.
      if (held.messages() > 0 || !subscribed.prefetches()) {
        subscribed.subscription().poll(0, Duration.ZERO);
      }
    }
    settlement.settleAll();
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
    Optional<NeededStore> failed =
        NeededGapStore.of(settings.gaps()).filter(store -> subscribed.gaps().couldNotClaim());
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
        subscribed.subscription().poll(0, Duration.ZERO);
      }
    } while (subscribed.gaps().stillCannotClaim());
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
    settlement.abandon();
    subscribed.lanes().lost(Set.copyOf(held.lanes()));
    meters.seen(held);
    backlog.heldBacklog().update(held, 0, settlement.settled());
  }

  void close() {
    closed = true;
    subscribed.gaps().end();
    try {
      subscribed.subscription().close();
    } catch (RuntimeException | Error failure) {
      log.warn("Leaving group {} of {} failed", settings.group(), settings.topic(), failure);
    }
  }
}
