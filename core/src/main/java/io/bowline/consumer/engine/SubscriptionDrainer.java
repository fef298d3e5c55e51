// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.DrainReport;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.arrival.DeliveryDispatcher;
import io.bowline.consumer.engine.arrival.LaneAssignmentListener;
import io.bowline.consumer.engine.arrival.RunnableMessageCounter;
import io.bowline.consumer.engine.arrival.SubscriptionState;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.gap.GapStoreDependency;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.StoreOutageDetector;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.UnfinishedMessageSummary;
import io.bowline.consumer.engine.settings.ConsumerSettings.ArrivalSettings;
import io.bowline.consumer.engine.settlement.MessageAcknowledger;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.RequiredStore;
import io.bowline.transport.Prefetching;
import io.bowline.transport.SubscriptionSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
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
final class SubscriptionDrainer implements LaneAssignmentListener.LaneDrainer {
  private static final Logger log = LoggerFactory.getLogger(SubscriptionDrainer.class);

  /** How long a member that gives up lanes waits for retries, once no other message is left. */
  private static final Duration RETRY_GRACE = Duration.ofSeconds(1);

  /**
   * Up to this many redeliveries of handled messages are accepted rather than slowing down the
   * hand-over of a lane.
   */
  private static final int MAX_TOLERATED_REDELIVERIES = 1_000;

  private final SubscriptionSpec spec;
  private final ArrivalSettings settings;
  private final CallAdmissionGate gate;
  private final ConsumerHealthMonitor monitor;
  private final ConsumerMeters meters;
  private final BacklogMonitor backlog;
  private final SubscriptionState subscriptionState;
  private final DeliveryDispatcher dispatcher;
  private final MessageAcknowledger acknowledger;
  private final ConsumerMessageBuffer bufferedMessages;
  private final StoreOutageDetector storeOutageDetector;
  private final Clock clock;

  private boolean closed;

  /** The time by which every wait for handlers must end. */
  private Instant leaveDeadline = Instant.MAX;

  SubscriptionDrainer(
      SubscriptionSpec spec,
      ArrivalSettings settings,
      CallAdmissionGate gate,
      ConsumerHealthMonitor monitor,
      ConsumerMeters meters,
      BacklogMonitor backlog,
      StoreOutageDetector storeOutageDetector,
      Machine machine,
      SubscriptionState subscriptionState,
      DeliveryDispatcher dispatcher,
      MessageAcknowledger acknowledger) {
    this.spec = spec;
    this.settings = settings;
    this.gate = gate;
    this.monitor = monitor;
    this.meters = meters;
    this.backlog = backlog;
    this.subscriptionState = subscriptionState;
    this.dispatcher = dispatcher;
    this.acknowledger = acknowledger;
    this.bufferedMessages = subscriptionState.bufferedMessages();
    this.storeOutageDetector = storeOutageDetector;
    this.clock = machine.newClock();
  }

  /**
   * Returns the unreachable store because of which this member should leave the group, if there is
   * one.
   */
  Optional<RequiredStore> findStoreForcingLeave() {
    return storeOutageDetector
        .findUnreachableStore(this::currentStallState)
        .filter(_ -> mayReturnMessages() && canStayOutOfGroup());
  }

  private RequiredStore.StalledConsumerState currentStallState() {
    IntPredicate full =
        lane ->
            subscriptionState.laneFlowControl().applyAsInt(lane) == 0
                || subscriptionState.lanePausing().laneLimit(lane).isPresent();
    // The broker sends no further messages ahead to replace finished but unacknowledged ones,
    // so a few that await the gap store stop their lane.
    boolean unsaved =
        bufferedMessages.lanesAwaitingGapStore().stream()
            .anyMatch(lane -> subscriptionState.isPrefetching() || full.test(lane));
    return new RequiredStore.StalledConsumerState(
        bufferedMessages.listMessages().stream().anyMatch(InFlightMessage::isRunning),
        unsaved,
        full);
  }

  /**
   * Whether this member can leave its group and join again at once, without losing messages. That
   * happens once for a failover, so messages that were delivered before are no obstacle.
   */
  boolean mayRejoin() {
    return subscriptionState.prefetching().map(Prefetching::mayRejoin).orElse(true);
  }

  /**
   * Whether this member may return its messages to the broker because of a store. Where the broker
   * may limit deliveries, all must be in their first delivery. Otherwise they would pass from
   * member to member if all members are cut off.
   */
  private boolean mayReturnMessages() {
    return (subscriptionState.holdsLanesAlone() && !subscriptionState.isPrefetching())
        || Stream.concat(
                dispatcher.undispatchedDeliveries().stream(),
                bufferedMessages.listMessages().stream().map(one -> one.delivery))
            .allMatch(delivery -> delivery.attempt() == 1);
  }

  private boolean canStayOutOfGroup() {
    return subscriptionState.prefetching().map(Prefetching::mayStayAway).orElse(true);
  }

  /**
   * Finishes the messages of the leaving lanes for up to half of the time, and keeps the other half
   * for handlers that are still running then. Other lanes are not polled meanwhile.
   */
  @Override
  public Duration finishBeforeLeaving(IntPredicate isLaneLeaving, Duration timeout) {
    if (closed || !(subscriptionState.isPrefetching() || wouldRedeliverMany(isLaneLeaving))) {
      return timeout;
    }
    Instant start = clock.instant();
    Instant deadline = deadlineAfter(timeout.dividedBy(2));
    Instant graceEnds = deadlineAfter(RETRY_GRACE);
    while (!gate.isPausedOrCircuitOpen()
        && !subscriptionState.gapTracker().mustRejoin()
        && clock.instant().isBefore(deadline)) {
      int room = subscriptionState.laneFlowControl().remainingCapacity();
      subscriptionState
          .prefetching()
          .ifPresent(ahead -> dispatcher.onDeliveriesPolled(ahead.takePrefetched(room)));
      List<AssignedLaneState> left =
          bufferedMessages.allLanes().stream()
              .filter(lane -> isLaneLeaving.test(lane.lane) && lane.messageCount > 0)
              .toList();
      if (left.stream().anyMatch(lane -> RunnableMessageCounter.countInLane(lane) > 0)) {
        graceEnds = deadlineAfter(RETRY_GRACE);
      } else if ((left.isEmpty() && room > 0) || !clock.instant().isBefore(graceEnds)) {
        break;
      }
      int share = Math.max(1, left.stream().mapToInt(lane -> lane.messageCount).sum() / 2);
      acknowledger.awaitAndSettleAll(share);
    }
    Duration rest = timeout.minus(Duration.between(start, clock.instant()));
    return rest.isNegative() ? Duration.ZERO : rest;
  }

  /**
   * Whether many messages were handled ahead of unfinished ones that can be finished now, as with
   * runs of one key. A broker that keeps one position for each lane would deliver them all again.
   */
  private boolean wouldRedeliverMany(IntPredicate isLaneLeaving) {
    long ahead = 0;
    for (AssignedLaneState lane : bufferedMessages.allLanes()) {
      InFlightMessage oldest = lane.oldest();
      if (oldest != null && !oldest.isFailing() && isLaneLeaving.test(lane.lane)) {
        ahead += lane.arrivalsAfter(oldest) + 1 - lane.messageCount;
      }
    }
    return subscriptionState.holdsLanesAlone() && ahead > MAX_TOLERATED_REDELIVERIES;
  }

  @Override
  public void settleUntilIdle(List<AssignedLaneState> leavingLanes, Duration timeout) {
    Instant deadline = deadlineAfter(timeout);
    while (AssignedLaneState.runningCount(leavingLanes) > 0 && clock.instant().isBefore(deadline)) {
      acknowledger.awaitAndSettleAll(1);
    }
    acknowledger.settleAll();
  }

  private Instant deadlineAfter(Duration wait) {
    Instant then = clock.instant().plusNanos(SteadyClock.nanos(wait));
    return then.isBefore(leaveDeadline) ? then : leaveDeadline;
  }

  /**
   * Drains the subscription. First finishes prefetched messages, and those whose return would cause
   * many redeliveries. Then starts no more handlers, acknowledges what finishes in time and leaves
   * the group; reports what was not finished.
   *
   * @param settledEarlier how many messages earlier loops acknowledged
   */
  DrainReport drainAndLeaveGroup(Duration timeout, long settledEarlier) {
    leaveDeadline = deadlineAfter(timeout);
    // A transport that does not prefetch is not polled while messages are finished, so that may
    // take only as long as in a rebalance.
    Duration finishing =
        subscriptionState.isPrefetching()
            ? timeout
            : Collections.min(List.of(timeout, settings.leaveWithin()));
    runLoggingFailure(() -> finishBeforeLeaving(_ -> true, finishing));
    closed = true;
    List<InFlightMessage> arrived = bufferedMessages.listMessages();
    List<AssignedLaneState> leaving = bufferedMessages.closeAllLanes();
    runLoggingFailure(() -> awaitRunningHandlers(leaving));
    List<InFlightMessage> inMemory = bufferedMessages.listMessages();
    bufferedMessages.removeLanes(bufferedMessages.laneNumbers());
    close(); // revokes the lanes, which acknowledges what has finished since
    int returned =
        (int) arrived.stream().filter(UnfinishedMessageSummary::willBeRedelivered).count();
    UnfinishedMessageSummary left = new UnfinishedMessageSummary(inMemory);
    return new DrainReport(
        settledEarlier + acknowledger.settledCount(),
        returned,
        AssignedLaneState.runningCount(leaving),
        left.countByLane(),
        left.listForReport());
  }

  private void awaitRunningHandlers(List<AssignedLaneState> leavingLanes) {
    while (AssignedLaneState.runningCount(leavingLanes) > 0
        && clock.instant().isBefore(leaveDeadline)) {
      // Read first, so that every result of these lanes is acknowledged before they are returned.
      List<AssignedLaneState> idle = findIdle(leavingLanes);
      acknowledger.awaitAndSettleAll(1);
      abandonToOtherMembers(idle);
      // A prefetching subscription is not polled once no message is in memory, since it would
      // fetch new ones.
      if (bufferedMessages.messageCount() > 0 || !subscriptionState.isPrefetching()) {
        subscriptionState.subscription().poll(0, Duration.ZERO);
      }
    }
    // A call that still runs is interrupted only after the subscription has closed, which can take
    // seconds. Its lane stays until then, or later messages of its key could overtake it.
    List<AssignedLaneState> idle = findIdle(leavingLanes);
    acknowledger.settleAll();
    abandonToOtherMembers(idle);
  }

  private static List<AssignedLaneState> findIdle(List<AssignedLaneState> lanes) {
    return lanes.stream().filter(lane -> lane.runningCount() == 0).toList();
  }

  /** Fetches no more, and lets a transport that shares lanes return the messages of these. */
  private void abandonToOtherMembers(List<AssignedLaneState> lanes) {
    Set<Integer> abandoned = new HashSet<>();
    lanes.forEach(lane -> abandoned.add(lane.lane));
    bufferedMessages.lanesAwaitingGapStore().forEach(abandoned::remove);
    subscriptionState.lanePausing().suspendFetching(abandoned);
  }

  private void runLoggingFailure(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error broken) {
      log.warn(
          "The subscription of group {} to {} failed while it was closing; unacknowledged messages"
              + " will be redelivered",
          spec.group(),
          spec.topic(),
          broken);
    }
  }

  /**
   * Abandons the subscription after this failure.
   *
   * @param pauseUnlessClosing waits a moment, and returns false if the consumer is being closed
   */
  void abandonSubscription(Throwable failure, BooleanSupplier pauseUnlessClosing) {
    boolean mayReturn = mayReturnMessages();
    Optional<RequiredStore> failed =
        GapStoreDependency.of(settings.gaps())
            .filter(_ -> subscriptionState.gapTracker().hasFailedClaim());
    failed.ifPresent(storeOutageDetector::startWaitingFor);
    dropAllLanes();
    monitor.onSubscriptionFailed(failure, bufferedMessages);
    failed.ifPresent(
        store -> runLoggingFailure(() -> awaitGapStoreClaim(store, mayReturn, pauseUnlessClosing)));
    close();
  }

  /**
   * Stays in the group until this member can register in the gap store as the owner of its lane, or
   * the store counts as unreachable. Joining anew before that would only cost a rebalance and a
   * delivery of each message.
   */
  private void awaitGapStoreClaim(
      RequiredStore store, boolean mayReturn, BooleanSupplier pauseUnlessClosing) {
    subscriptionState.lanePausing().suspendFetching(Set.of());
    do {
      storeOutageDetector.startWaitingFor(store);
      while (storeOutageDetector.hasUnansweredProbe(store)) {
        monitor.onStayingOutOfGroup();
        if ((storeOutageDetector.isUnreachable(store) && mayReturn && canStayOutOfGroup())
            || !pauseUnlessClosing.getAsBoolean()) {
          return;
        }
        subscriptionState.subscription().poll(0, Duration.ZERO);
      }
    } while (subscriptionState.gapTracker().retryClaimAndCheckFailed());
  }

  /**
   * Leaves the group at once and waits for this unreachable store, without which no message can be
   * finished.
   */
  void leaveForLostStore(RequiredStore lost) {
    storeOutageDetector.startWaitingFor(lost);
    dropAllLanes();
    monitor.onStayingOutOfGroup();
    close();
  }

  private void dropAllLanes() {
    closed = true;
    acknowledger.markAbandoned();
    subscriptionState.assignments().lost(Set.copyOf(bufferedMessages.laneNumbers()));
    meters.updateOldestMessageAge(bufferedMessages);
    backlog.inMemoryBacklog().sampleBacklog(bufferedMessages, 0, acknowledger.settledCount());
  }

  void close() {
    closed = true;
    subscriptionState.gapTracker().stopTracking();
    try {
      subscriptionState.subscription().close();
    } catch (RuntimeException | Error failure) {
      log.warn("Leaving group {} of {} failed", spec.group(), spec.topic(), failure);
    }
  }
}
