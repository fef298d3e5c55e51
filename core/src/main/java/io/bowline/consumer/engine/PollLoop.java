// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.arrival.DeliveryDispatcher;
import io.bowline.consumer.engine.arrival.LaneAssignmentListener;
import io.bowline.consumer.engine.arrival.LaneFlowController;
import io.bowline.consumer.engine.arrival.PollTimeoutPolicy;
import io.bowline.consumer.engine.arrival.ReadAheadEstimator;
import io.bowline.consumer.engine.arrival.RunnableMessageCounter;
import io.bowline.consumer.engine.arrival.SubscriptionState;
import io.bowline.consumer.engine.arrival.WrongLaneDetector;
import io.bowline.consumer.engine.gap.GapReportingComponents;
import io.bowline.consumer.engine.gap.GapStoreDependency;
import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.Ordering;
import io.bowline.consumer.engine.settlement.MessageAcknowledger;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.RequiredStore;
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
 * DeliveryDispatcher}. Before each poll, the {@link MessageAcknowledger} acknowledges finished
 * messages. The {@link SubscriptionDrainer} ends the subscription. Confined to the polling thread,
 * which runs no user code.
 */
final class PollLoop {
  private static final Logger log = LoggerFactory.getLogger(PollLoop.class);

  /**
   * How often a prefetching subscription is notified whether handlers are idle and which lanes need
   * more messages.
   */
  private static final Duration DEMAND_REPORT_INTERVAL = Duration.ofMillis(50);

  private final ConsumerSettings settings;
  private final ConsumerComponents components;
  private final ConsumerMessageBuffer bufferedMessages;
  private final LaneFlowController laneFlowControl;
  private final GapTracker gapTracker;
  private final SubscriptionState subscriptionState;
  private final PollTimeoutPolicy pollTimeout;
  private final RunnableMessageCounter runnableMessages;
  private final ReadAheadEstimator readAhead;
  private final DeliveryDispatcher dispatcher;
  private final MessageAcknowledger acknowledger;
  private final SubscriptionDrainer drainer;

  private final SteadyClock clock;
  private Instant nextDemandReportAt = Instant.MIN;

  /** Whether handlers are so quick that a paused lane runs out of messages while a poll waits. */
  private boolean handlersAreQuick;

  PollLoop(
      Transport transport,
      ConsumerSettings settings,
      ConsumerComponents components,
      GapReportingComponents consumerGaps) {
    this.settings = settings;
    this.components = components;
    this.clock = components.machine().newClock();
    // A limit that the user has set counts only the content of messages.
    int overheadBytes =
        settings.arrival().maxBytesInMemory().isPresent() ? 0 : MemoryBudget.MESSAGE_OVERHEAD_BYTES;
    this.bufferedMessages =
        new ConsumerMessageBuffer(
            components.earlierDeliveries(),
            settings.group(),
            settings.scheduling().ordering().isByLane(),
            overheadBytes);
    this.laneFlowControl =
        new LaneFlowController(
            bufferedMessages,
            settings.subscription().maxUnsettled(),
            components.memoryShare().currentLimitBytes(),
            components.limits()::maxRunningCalls,
            components.queueRunner().maxBatchSize());
    Optional<RequiredStore> gapStore = GapStoreDependency.of(settings.arrival().gaps());
    this.gapTracker =
        new GapTracker(
            consumerGaps,
            bufferedMessages,
            components.machine(),
            () -> gapStore.filter(components.storeOutageDetector()::hasUnansweredProbe).isPresent(),
            () -> drainer().mayRejoin());
    this.runnableMessages = new RunnableMessageCounter(components.limits()::maxRunningCalls);
    this.readAhead = new ReadAheadEstimator(components.limits(), clock.nanos());
    WrongLaneDetector wrongLaneDetector = new WrongLaneDetector(components.meters());
    LaneAssignmentListener assignmentListener =
        new LaneAssignmentListener(
            settings.subscription(),
            settings.arrival(),
            components.meters(),
            components.storeOutageDetector(),
            components.healthMonitor(),
            bufferedMessages,
            gapTracker,
            wrongLaneDetector,
            this::drainer);
    Subscription subscription = transport.subscribe(settings.subscription(), assignmentListener);
    this.subscriptionState =
        new SubscriptionState(
            subscription, assignmentListener, bufferedMessages, laneFlowControl, gapTracker);
    this.pollTimeout =
        new PollTimeoutPolicy(subscriptionState.lanePausing().deliversAfterSettling());

    gapTracker.startTracking(subscription);
    this.acknowledger =
        new MessageAcknowledger(
            settings.subscription(),
            settings.settlement(),
            components.machine(),
            components.memoryShare(),
            components.meters(),
            components.earlierDeliveries(),
            subscriptionState);
    this.dispatcher =
        new DeliveryDispatcher(
            settings.subscription(),
            settings.arrival(),
            components.earlierDeliveries(),
            components.meters(),
            components.queueRunner()::addArrivedMessages,
            components.arrivalListeners(),
            components.threads(),
            subscriptionState,
            wrongLaneDetector,
            pollTimeout,
            acknowledger);
    this.drainer =
        new SubscriptionDrainer(
            settings.subscription(),
            settings.arrival(),
            components.gate(),
            components.healthMonitor(),
            components.meters(),
            components.backlogMonitor(),
            components.storeOutageDetector(),
            components.machine(),
            subscriptionState,
            dispatcher,
            acknowledger);
    if (!subscriptionState.holdsLanesAlone()) {
      checkSettingsSuitSharedLanes();
    }
    components.memoryShare().trackUsage(bufferedMessages::bytes);
  }

  private void checkSettingsSuitSharedLanes() {
    if (settings.scheduling().ordering() == Ordering.PER_LANE) {
      drainer.close();
      throw new IllegalStateException(
          "Consumer %s of %s is not started: order per lane needs one member for each lane, but this broker shares these lanes among members. Leave it out, and give messages that must stay in order the same key"
              .formatted(settings.group(), settings.topic()));
    }
    if (components.parkedKeys() != null) {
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
  Optional<RequiredStore> pollOnce() {
    acknowledger.settleBeforePoll();
    int room = recomputePollCapacity();
    boolean allPaused =
        room == 0 || laneFlowControl.areAllPaused(subscriptionState.assignments().ownedLaneCount());
    handlersAreQuick |= laneFlowControl.hasPausedLaneRunEmpty();
    boolean awaits = allPaused || (handlersAreQuick && laneFlowControl.hasBusyPausedLane());
    if (awaits) {
      Duration longest =
          allPaused ? PollTimeoutPolicy.ALL_LANES_PAUSED_WAIT : PollTimeoutPolicy.PAUSED_LANE_WAIT;
      handlersAreQuick &=
          acknowledger.awaitFinishedAndSettle(
              laneFlowControl.messagesToFinishBeforeResume(), longest);
      room = recomputePollCapacity();
    }
    subscriptionState.prefetching().ifPresent(this::reportDemandIfDue);
    if (!subscriptionState.holdsLanesAlone()) {
      suspendFetchingWhilePaused();
      limitReadAhead();
    }
    Duration wait = awaits ? Duration.ZERO : pollTimeout.nextWait(bufferedMessages.messageCount());
    List<Delivery> deliveries = subscriptionState.subscription().poll(room, laneFlowControl, wait);
    subscriptionState.assignments().ownership().onPolled(subscriptionState.subscription());
    if (room > 0 && deliveries.isEmpty() && !awaits) {
      gapTracker.onCaughtUp(this::getAndResetLaneWasReadable);
    }
    dispatcher.onDeliveriesPolled(deliveries);
    gapTracker.reportGaps();
    if (acknowledger.getAndResetProgress()
        || bufferedMessages.messageCount() == 0
        || components.gate().isPaused()) {
      components.storeOutageDetector().recordProgress();
    }
    if (!components
        .healthMonitor()
        .onPollCompleted(bufferedMessages, settledCount(), subscriptionState.subscription())) {
      return Optional.empty();
    }
    components.meters().updateOldestMessageAge(bufferedMessages);
    int ownLanes =
        subscriptionState.holdsLanesAlone() ? subscriptionState.assignments().ownedLaneCount() : 0;
    components
        .backlogMonitor()
        .inMemoryBacklog()
        .sampleBacklog(bufferedMessages, ownLanes, settledCount());
    components.backlogMonitor().setMaxBusyMembers(subscriptionState.lanePausing().maxBusyMembers());
    return drainer.findStoreForcingLeave();
  }

  private int recomputePollCapacity() {
    laneFlowControl.limitBytes(components.memoryShare().currentLimitBytes());
    laneFlowControl.setReadAheadForProbe(components.gate().isCircuitOpen());
    int room = laneFlowControl.recomputePollCapacity(subscriptionState.lanePausing().laneCount());
    return components.gate().isPaused() ? 0 : room;
  }

  /**
   * Whether all that the broker had of the lane could arrive: the lane was not paused since the
   * last call, has reached no limit, and is not a new lane that waits for an old one.
   */
  private boolean getAndResetLaneWasReadable(int lane) {
    return laneFlowControl.getAndResetStayedUnpaused(lane)
        && subscriptionState.lanePausing().laneLimit(lane).isEmpty()
        && !subscriptionState.lanePausing().fencedLanes().containsKey(lane);
  }

  private void suspendFetchingWhilePaused() {
    if (components.gate().isPaused()) {
      subscriptionState.lanePausing().suspendFetching(Set.of());
    } else {
      subscriptionState.lanePausing().resumeFetching();
    }
  }

  boolean hasRunningCalls() {
    return AssignedLaneState.runningCount(bufferedMessages.allLanes()) > 0;
  }

  /** Leaves to other members the messages of shared lanes that would only wait here. */
  private void limitReadAhead() {
    int running = 0;
    int waiting = 0;
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      running += lane.runningCount();
      waiting += lane.waitingKeyCount();
    }
    readAhead.addSample(running, settledCount(), clock.nanos());
    // Batches are filled from the waiting messages, and an open circuit searches for a good one.
    boolean needsAll =
        components.queueRunner().maxBatchSize() > 1 || components.gate().isCircuitOpen();
    subscriptionState
        .lanePausing()
        .limitReadAhead(
            needsAll
                ? Integer.MAX_VALUE
                : readAhead.wantedMessages(waiting, bufferedMessages.unfinishedCount()));
  }

  private void reportDemandIfDue(Prefetching prefetching) {
    Instant now = clock.instant();
    if (now.isBefore(nextDemandReportAt)) {
      return;
    }
    nextDemandReportAt = now.plus(DEMAND_REPORT_INTERVAL);
    boolean wanted = laneFlowControl.remainingCapacity() > 0 && !components.gate().isPaused();
    Set<Integer> starvedLanes = Set.of();
    if (wanted) {
      starvedLanes =
          components.gate().isCircuitOpen()
              ? Set.copyOf(bufferedMessages.laneNumbers())
              : runnableMessages.findStarvedLanes(bufferedMessages.allLanes(), now);
    }
    prefetching.reportDemand(
        wanted
            && AssignedLaneState.runningCount(bufferedMessages.allLanes())
                < components.limits().maxRunningCalls(),
        starvedLanes);
  }

  SubscriptionDrainer drainer() {
    return drainer;
  }

  /** How many messages this subscription has acknowledged. */
  long settledCount() {
    return acknowledger.settledCount();
  }
}
