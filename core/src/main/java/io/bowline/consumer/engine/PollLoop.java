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
 * Polls one subscription for as many messages as fit in memory, and passes them to the {@link
 * Arrival}. Before each poll, the {@link Settlement} acknowledges finished messages. The {@link
 * Departure} ends the subscription. Confined to the polling thread, which runs no user code.
 */
final class PollLoop {
  private static final Logger log = LoggerFactory.getLogger(PollLoop.class);

  /**
   * How often a prefetching subscription is notified whether handlers are idle and which lanes need
   * more messages.
   */
  private static final Duration DEMAND_REPORT_INTERVAL = Duration.ofMillis(50);

  private final ConsumerSettings settings;
  private final ConsumerParts parts;
  private final HeldMessages heldMessages;
  private final LaneRooms laneRooms;
  private final GapTracker gapTracker;
  private final Subscribed subscribed;
  private final PollWait pollWait;
  private final RunnableMessages runnableMessages;
  private final Arrival arrival;
  private final Settlement settlement;
  private final Departure departure;

  private final SteadyClock clock;
  private Instant nextDemandReportAt = Instant.MIN;

  /** Whether handlers are so quick that a paused lane runs out of messages while a poll waits. */
  private boolean handlersAreQuick;

  PollLoop(
      Transport transport,
      ConsumerSettings settings,
      ConsumerParts parts,
      ConsumerGaps consumerGaps) {
    this.settings = settings;
    this.parts = parts;
    this.clock = parts.machine().clock();
    // A limit that the user has set counts only the content of messages.
    int overhead =
        settings.maxBytesInMemory().isPresent() ? 0 : MemoryBudget.MESSAGE_OVERHEAD_BYTES;
    this.heldMessages =
        new HeldMessages(
            parts.earlierDeliveries(), settings.group(), settings.orderPerLane(), overhead);
    this.laneRooms =
        new LaneRooms(
            heldMessages,
            settings.subscription().maxUnsettled(),
            parts.memoryShare().currentLimitBytes(),
            settings.concurrency(),
            parts.queueRunner().maxBatchSize());
    Optional<NeededStore> gapStore = NeededGapStore.of(settings.gapSettings());
    this.gapTracker =
        new GapTracker(
            consumerGaps,
            heldMessages,
            parts.machine(),
            () -> gapStore.filter(parts.storeWatch()::hasUnansweredProbe).isPresent());
    this.runnableMessages = new RunnableMessages(settings.concurrency());
    MisplacedMessages misplaced = new MisplacedMessages(parts.meters());
    LaneAssignments lanes =
        new LaneAssignments(
            settings,
            parts.meters(),
            parts.storeWatch(),
            parts.healthMonitor(),
            heldMessages,
            gapTracker,
            misplaced,
            this::departure);
    Subscription subscription = transport.subscribe(settings.subscription(), lanes);
    this.subscribed = new Subscribed(subscription, lanes, heldMessages, laneRooms, gapTracker);
    this.pollWait = new PollWait(subscribed.lanePausing().deliversAfterSettling());

    gapTracker.startTracking(subscription);
    this.settlement =
        new Settlement(
            settings.subscription(),
            parts.machine(),
            parts.memoryShare(),
            parts.meters(),
            parts.earlierDeliveries(),
            subscribed);
    this.arrival =
        new Arrival(
            settings,
            parts.earlierDeliveries(),
            parts.meters(),
            parts.queueRunner(),
            parts.arrivalListeners(),
            parts.threads(),
            subscribed,
            misplaced,
            pollWait,
            settlement::onMessageFinished);
    this.departure =
        new Departure(
            settings,
            parts.gate(),
            parts.healthMonitor(),
            parts.meters(),
            parts.backlogMonitor(),
            parts.storeWatch(),
            parts.machine(),
            subscribed,
            arrival,
            settlement);
    if (!subscribed.holdsLanesAlone()) {
      checkSettingsSuitSharedLanes();
    }
    parts.memoryShare().trackUsage(heldMessages::bytes);
  }

  private void checkSettingsSuitSharedLanes() {
    if (settings.needsExclusiveLanes()) {
      departure.close();
      throw new IllegalStateException(
          "Consumer %s of %s is not started: order per lane needs one member for each lane, but this broker shares these lanes among members. Leave it out, and give messages that must stay in order the same key"
              .formatted(settings.group(), settings.topic()));
    }
    if (parts.parkedKeys() != null) {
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
    int room = recomputePollCapacity();
    boolean allPaused =
        room == 0 || laneRooms.areAllPaused(subscribed.assignments().ownedLaneCount());
    handlersAreQuick |= laneRooms.hasPausedLaneRunEmpty();
    boolean awaits = allPaused || (handlersAreQuick && laneRooms.hasBusyPausedLane());
    if (awaits) {
      Duration longest = allPaused ? PollWait.ALL_LANES_PAUSED_WAIT : PollWait.PAUSED_LANE_WAIT;
      handlersAreQuick &=
          settlement.awaitFinishedAndSettle(laneRooms.messagesToFinishBeforeResume(), longest);
      room = recomputePollCapacity();
    }
    subscribed.prefetching().ifPresent(this::reportDemandIfDue);
    Duration wait = awaits ? Duration.ZERO : pollWait.nextWait(heldMessages.messageCount());
    List<Delivery> deliveries = subscribed.subscription().poll(room, laneRooms, wait);
    if (room > 0 && deliveries.isEmpty() && !awaits) {
      gapTracker.onCaughtUp(this::getAndResetLaneWasReadable);
    }
    arrival.acceptDeliveries(deliveries);
    gapTracker.reportGaps();
    if (settlement.getAndResetProgress()
        || heldMessages.messageCount() == 0
        || parts.gate().isPaused()) {
      parts.storeWatch().recordProgress();
    }
    if (!parts
        .healthMonitor()
        .onPollCompleted(heldMessages, settledCount(), subscribed.subscription())) {
      return Optional.empty();
    }
    parts.meters().updateOldestMessageAge(heldMessages);
    int ownLanes = subscribed.holdsLanesAlone() ? subscribed.assignments().ownedLaneCount() : 0;
    parts.backlogMonitor().inMemoryBacklog().update(heldMessages, ownLanes, settledCount());
    return departure.findStoreForcingLeave();
  }

  private int recomputePollCapacity() {
    laneRooms.limitBytes(parts.memoryShare().currentLimitBytes());
    laneRooms.setReadAheadForProbe(parts.gate().isCircuitOpen());
    int room = laneRooms.recomputePollCapacity(subscribed.lanePausing().laneCount());
    return parts.gate().isPaused() ? 0 : room;
  }

  /**
   * Whether all that the broker had of the lane could arrive: the lane was not paused since the
   * last call, has reached no limit, and is not a new lane that waits for an old one.
   */
  private boolean getAndResetLaneWasReadable(int lane) {
    return laneRooms.getAndResetStayedUnpaused(lane)
        && subscribed.lanePausing().laneLimit(lane).isEmpty()
        && !subscribed.lanePausing().fencedLanes().containsKey(lane);
  }

  private void reportDemandIfDue(Prefetching prefetching) {
    Instant now = clock.instant();
    if (now.isBefore(nextDemandReportAt)) {
      return;
    }
    nextDemandReportAt = now.plus(DEMAND_REPORT_INTERVAL);
    boolean wanted = laneRooms.remainingCapacity() > 0 && !parts.gate().isPaused();
    Set<Integer> starvedLanes = Set.of();
    if (wanted) {
      starvedLanes =
          parts.gate().isCircuitOpen()
              ? Set.copyOf(heldMessages.laneNumbers())
              : runnableMessages.findStarvedLanes(heldMessages.allLanes(), now);
    }
    prefetching.reportDemand(
        wanted && LaneMessages.runningCount(heldMessages.allLanes()) < settings.concurrency(),
        starvedLanes);
  }

  Departure departure() {
    return departure;
  }

  /** How many messages this subscription has acknowledged. */
  long settledCount() {
    return settlement.settledCount();
  }
}
