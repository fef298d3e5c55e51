// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.ConsumerGaps;
import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.gap.NeededGapStore;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.consumer.engine.held.LaneRooms;
import io.bowline.consumer.engine.held.RunnableMessages;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.NeededStore;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Delivery;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One subscription: polls as many messages as there is room for, and passes them to their {@link
 * Arrival}. Before each poll, the {@link Settlement} acknowledges what is finished. Its {@link
 * Departure} ends it. Confined to the polling thread, which runs no user code.
 */
final class PollLoop {
  private static final Logger log = LoggerFactory.getLogger(PollLoop.class);

  /** How often a subscription that prefetches learns what the handlers need. */
  private static final Duration DEMAND_INTERVAL = Duration.ofMillis(50);

  private final ConsumerSettings settings;
  private final ConsumerParts parts;
  private final HeldMessages held;
  private final LaneRooms rooms;
  private final GapTracker gaps;
  private final Subscribed subscribed;
  private final PollWait pollWait;
  private final RunnableMessages runnable;
  private final Arrival arrival;
  private final Settlement settlement;
  private final Departure departure;

  private final SteadyClock clock;
  private Instant nextDemand = Instant.MIN;

  /** Whether handlers are so quick that a paused lane runs out of messages while a poll waits. */
  private boolean handlersAreQuick;

  PollLoop(Transport transport, ConsumerSettings settings, ConsumerParts parts, ConsumerGaps lost) {
    this.settings = settings;
    this.parts = parts;
    this.clock = parts.machine().clock();
    // A limit that the user has set counts only the content of messages.
    int overhead = settings.maxBytes().isPresent() ? 0 : MemoryBudget.MESSAGE_OVERHEAD_BYTES;
    this.held =
        new HeldMessages(parts.earlier(), settings.group(), settings.orderPerLane(), overhead);
    this.rooms =
        new LaneRooms(
            held,
            settings.subscription().maxUnsettled(),
            parts.memory().bytes(),
            settings.concurrency(),
            parts.worker().largestBatch());
    Optional<NeededStore> gapStore = NeededGapStore.of(settings.gaps());
    this.gaps =
        new GapTracker(
            lost,
            held,
            parts.machine(),
            () -> gapStore.filter(parts.stores()::isSilent).isPresent());
    this.runnable = new RunnableMessages(settings.concurrency());
    MisplacedMessages misplaced = new MisplacedMessages(parts.meters());
    LaneAssignments lanes =
        new LaneAssignments(
            settings,
            parts.meters(),
            parts.stores(),
            parts.monitor(),
            held,
            gaps,
            misplaced,
            this::departure);
    Subscription subscription = transport.subscribe(settings.subscription(), lanes);
    this.subscribed = new Subscribed(subscription, lanes, held, rooms, gaps);
    this.pollWait = new PollWait(subscribed.pausing().deliversAfterSettling());

    gaps.begin(subscription);
    this.settlement =
        new Settlement(
            settings.subscription(),
            parts.machine(),
            parts.memory(),
            parts.meters(),
            parts.earlier(),
            subscribed);
    this.arrival =
        new Arrival(
            settings,
            parts.earlier(),
            parts.meters(),
            parts.worker(),
            parts.listeners(),
            parts.threads(),
            subscribed,
            misplaced,
            pollWait,
            settlement::finished);
    this.departure =
        new Departure(
            settings,
            parts.gate(),
            parts.monitor(),
            parts.meters(),
            parts.backlog(),
            parts.stores(),
            parts.machine(),
            subscribed,
            arrival,
            settlement);
    if (!subscribed.holdsLanesAlone()) {
      checkSharedLanes();
    }
    parts.memory().count(held::bytes);
  }

  private void checkSharedLanes() {
    if (settings.needsOwnLanes()) {
      departure.close();
      throw new IllegalStateException(
          "Consumer %s of %s is not started: order per lane needs one member for each lane, but this broker shares these lanes among members. Leave it out, and give messages that must stay in order the same key"
              .formatted(settings.group(), settings.topic()));
    }
    if (parts.parked() != null) {
      log.warn(
          "Group {} of {}: keys are parked by each member for itself, and this broker shares a lane"
              + " among members: with several members, messages behind a dead letter may be handled"
              + " by another one",
          settings.group(),
          settings.topic());
    }
  }

  /**
   * Acknowledges finished messages, polls as many as fit, and reports gaps.
   *
   * @return a store that this member is cut off from, if it should leave its lanes to others
   */
  Optional<NeededStore> pollOnce() {
    settlement.settleBeforePoll();
    int room = room();
    boolean allPaused = room == 0 || rooms.areAllPaused(subscribed.lanes().owned());
    handlersAreQuick |= rooms.ranDry();
    boolean awaits = allPaused || (handlersAreQuick && rooms.anyCatchesUp());
    if (awaits) {
      Duration longest = allPaused ? PollWait.FULL : PollWait.CATCH_UP;
      handlersAreQuick &= settlement.awaitRoom(rooms.untilRoom(), longest);
      room = room();
    }
    subscribed.prefetching().ifPresent(this::reportDemand);
    Duration wait = awaits ? Duration.ZERO : pollWait.next(held.messages());
    List<Delivery> deliveries = subscribed.subscription().poll(room, rooms, wait);
    if (room > 0 && deliveries.isEmpty() && !awaits) {
      gaps.caughtUp(this::wasRead);
    }
    arrival.take(deliveries);
    gaps.report();
    if (settlement.takeProgress() || held.messages() == 0 || parts.gate().isPaused()) {
      parts.stores().moved();
    }
    if (!parts.monitor().polled(held, settled(), subscribed.subscription())) {
      return Optional.empty();
    }
    parts.meters().seen(held);
    int ownLanes = subscribed.holdsLanesAlone() ? subscribed.lanes().owned() : 0;
    parts.backlog().heldBacklog().update(held, ownLanes, settled());
    return departure.lostStore();
  }

  private int room() {
    rooms.limitBytes(parts.memory().bytes());
    rooms.search(parts.gate().isBroken());
    int room = rooms.update(subscribed.pausing().laneCount());
    return parts.gate().isPaused() ? 0 : room;
  }

  /**
   * Whether the lane was neither paused, limited nor fenced, so that all that the broker had of it
   * could arrive.
   */
  private boolean wasRead(int lane) {
    return rooms.takeUnpaused(lane)
        && subscribed.pausing().laneLimit(lane).isEmpty()
        && !subscribed.pausing().fencedLanes().containsKey(lane);
  }

  private void reportDemand(Prefetching ahead) {
    Instant now = clock.instant();
    if (now.isBefore(nextDemand)) {
      return;
    }
    nextDemand = now.plus(DEMAND_INTERVAL);
    boolean wanted = rooms.left() > 0 && !parts.gate().isPaused();
    Set<Integer> starvedLanes = Set.of();
    if (wanted) {
      starvedLanes =
          parts.gate().isBroken() ? Set.copyOf(held.lanes()) : runnable.starved(held.all(), now);
    }
    ahead.reportDemand(
        wanted && LaneMessages.running(held.all()) < settings.concurrency(), starvedLanes);
  }

  Departure departure() {
    return departure;
  }

  /** How many messages this subscription has acknowledged. */
  long settled() {
    return settlement.settled();
  }
}
