// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.LevelLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.ExpiredPositionRecovery;
import io.bowline.transport.engine.UnlimitedSettleTime;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides whether a consumer may be a member of its group. It may not while its topic is on another
 * broker, while an operator has paused the group, or while a {@link NewGroupHold} keeps it out.
 * During a move it leaves once it has nothing to do, because RabbitMQ counts all messages of a
 * group only while that has no member.
 *
 * <p>After the start, the store is asked on a thread of its own. If it fails, the last answer stays
 * valid. The polling thread asks for the decision; any thread may read the state or start a check.
 */
public final class ConsumerBrokerChangeHold {
  private static final Logger log = LoggerFactory.getLogger(ConsumerBrokerChangeHold.class);

  /**
   * A consumer that has left its group for a move to another broker rejoins after this many checks
   * in a row found a backlog. A backlog of mere watermarks is removed by the move sooner than that.
   */
  private static final int BACKLOG_CHECKS_TO_REJOIN = 3;

  /**
   * The checks of the recorded broker for all consumers in this process whose only store is an
   * inbox or a version guard.
   */
  private static final Set<TopicBrokerPlacementCheck> CHECKS_OF_INBOX_ONLY_CONSUMERS =
      ConcurrentHashMap.newKeySet();

  private enum MembershipAction {
    WORK,
    LEAVE_WHEN_IDLE,
    LEAVE
  }

  private record HoldDecision(MembershipAction action, Optional<String> reason) {}

  private static final HoldDecision NOT_HELD =
      new HoldDecision(MembershipAction.WORK, Optional.empty());
  private static final HoldDecision PLACEMENT_UNKNOWN =
      new HoldDecision(
          MembershipAction.LEAVE,
          Optional.of("it waits until its store answers on which broker its topic is"));

  private final @Nullable TopicBrokerPlacementCheck placementCheck;
  private final Connected broker;
  private final SubscriptionSpec spec;
  private final SteadyClock clock;
  private final boolean hasRetryOrGapStore;
  private final NewGroupHold newGroupHold;
  private volatile Optional<String> loggedReason = Optional.empty();
  private final Consumer<Optional<GroupPause>> pauseListener;
  private final AtomicBoolean checkRunning = new AtomicBoolean();

  /** The pause of which the listener knows. */
  private volatile Optional<GroupPause> pause = Optional.empty();

  private volatile boolean groupReadsSeveralBrokers;
  private volatile boolean sawClusterChange;
  private int consecutiveChecksWithBacklog = BACKLOG_CHECKS_TO_REJOIN;
  private volatile long nextCheckNanos;
  private volatile HoldDecision lastHoldDecision = NOT_HELD;
  private volatile @Nullable SharedPlacementReader sharedReader;

  /** What the last check has found, unless that holds the consumer or asks for an answer. */
  private volatile @Nullable TopicBrokerPlacement usualPlacement;

  /**
   * @param laneStorePlacements the placements of a retry store or a named gap store, which can
   *     serve only one broker
   * @param inboxPlacements the placements of an inbox, which may serve several brokers on purpose
   * @param pauseListener is called when the group's pause begins or ends, before the consumer
   *     leaves or joins
   */
  public ConsumerBrokerChangeHold(
      Connected broker,
      SubscriptionSpec spec,
      Optional<PlacementStore> laneStorePlacements,
      Optional<PlacementStore> inboxPlacements,
      Set<String> deadLetterAndShedTopics,
      NewGroupHold newGroupHold,
      Consumer<Optional<GroupPause>> pauseListener) {
    this.pauseListener = pauseListener;
    this.newGroupHold = newGroupHold;
    TopicBrokerPlacement.GroupOrOutbox owner =
        TopicBrokerPlacement.GroupOrOutbox.group(spec.group(), spec.topic());
    // A consumer of the in-memory broker takes nothing from an inbox.
    this.placementCheck =
        TopicBrokerPlacementCheck.of(
            broker,
            laneStorePlacements.or(() -> inboxPlacements.filter(_ -> !broker.isInMemory())),
            owner,
            deadLetterAndShedTopics);
    this.broker = broker;
    this.spec = spec;
    this.clock = broker.machine().newClock();
    this.hasRetryOrGapStore = laneStorePlacements.isPresent();
  }

  /**
   * Whether the consumer must not join yet; waits for the broker and the store.
   *
   * @throws TransportException if the broker cannot be reached
   */
  public boolean mustWaitAtStart() {
    if (placementCheck != null) {
      placementCheck.identifyBroker();
      if (!hasRetryOrGapStore) {
        CHECKS_OF_INBOX_ONLY_CONSUMERS.add(placementCheck);
      }
      if (sharedReader == null) {
        sharedReader = placementCheck.registerForSharedReads();
      }
      checkRunning.set(true);
      refreshHoldDecision(placementCheck);
    }
    return mustStayOutOfGroup(true) || mustNotJoinForPause();
  }

  /**
   * Whether the consumer must be out of its group, apart from a pause. Does not wait.
   *
   * @param idle whether it has no message in memory
   */
  public boolean mustStayOutOfGroup(boolean idle) {
    startCheckIfDue();
    MembershipAction action = lastHoldDecision.action;
    return action == MembershipAction.LEAVE || (idle && action == MembershipAction.LEAVE_WHEN_IDLE);
  }

  /** Asks the store in the background, if its last answer is too old. */
  public void startCheckIfDue() {
    TopicBrokerPlacementCheck by = placementCheck;
    if (by != null
        && !checkRunning.get()
        && isCheckDue(by)
        && checkRunning.compareAndSet(false, true)) {
      try {
        broker.machine().start(() -> refreshHoldDecision(by), "bowline-placement-" + spec.group());
      } catch (RuntimeException | Error noThread) {
        checkRunning.set(false);
        throw noThread;
      }
    }
  }

  /** Whether the group is paused, and its members cannot hold their deliveries until it goes on. */
  public boolean mustLeaveForPause() {
    return pause.isPresent() && broker.transport().capability(UnlimitedSettleTime.class).isEmpty();
  }

  /**
   * Whether the group is paused, and needs no member meanwhile. It needs one where the broker would
   * otherwise forget its position.
   */
  public boolean mustNotJoinForPause() {
    return pause.isPresent()
        && broker.transport().capability(ExpiredPositionRecovery.class).isEmpty();
  }

  /** Whether only the pause of its group keeps the consumer out. */
  public boolean isOnlyPaused() {
    return mustNotJoinForPause() && lastHoldDecision.action == MembershipAction.WORK;
  }

  private boolean isCheckDue(TopicBrokerPlacementCheck check) {
    if (!sawClusterChange && check.clusterHasChanged()) {
      sawClusterChange = true;
      return true;
    }
    SharedPlacementReader reader = sharedReader;
    return clock.nanos() - nextCheckNanos >= 0
        && (usualPlacement == null || reader == null || !reader.isReading());
  }

  /**
   * Unregisters the consumer's check of its broker, after the consumer has ended or has failed to
   * start.
   */
  public void close() {
    if (placementCheck != null) {
      CHECKS_OF_INBOX_ONLY_CONSUMERS.remove(placementCheck);
    }
    SharedPlacementReader reader = sharedReader;
    sharedReader = null;
    if (reader != null) {
      reader.unregister(TopicBrokerPlacement.GroupOrOutbox.group(spec.group(), spec.topic()));
    }
  }

  /**
   * What the consumer's health reports about a move or another broker; empty if there is neither.
   */
  public Optional<String> reason() {
    return lastHoldDecision.reason;
  }

  /** Whether, if this consumer works, members on another broker may work beside it. */
  public boolean groupReadsSeveralBrokers() {
    return groupReadsSeveralBrokers;
  }

  /** Whether the consumer is out of its group because of a move, a broker or a new name. */
  public boolean isOnHold() {
    HoldDecision now = lastHoldDecision;
    return now.action != MembershipAction.WORK && !now.equals(PLACEMENT_UNKNOWN);
  }

  private void refreshHoldDecision(TopicBrokerPlacementCheck check) {
    boolean usual = false;
    OptionalLong confirmedForNanos = OptionalLong.empty();
    try {
      confirmedForNanos = confirmUsualPlacement(check);
      if (confirmedForNanos.isPresent()) {
        return;
      }
      usualPlacement = null;
      AtomicReference<HoldDecision> withoutPlacement = new AtomicReference<>(NOT_HELD);
      HoldDecision next =
          check
              .readOrRecordPlacement(
                  spec.topic(),
                  store -> {
                    withoutPlacement.set(decideForNewGroup(store));
                    return NOT_HELD.equals(withoutPlacement.get());
                  })
              .map(placed -> decideAction(check, placed))
              .orElseGet(() -> Objects.requireNonNull(withoutPlacement.get()));
      if (NOT_HELD.equals(withoutPlacement.get()) || !newGroupHold.mayEndSoon()) {
        next.reason
            .filter(_ -> !next.reason.equals(loggedReason))
            .ifPresent(why -> log.warn("Consumer {} of {}: {}", spec.group(), spec.topic(), why));
        loggedReason = next.reason;
      }
      followPause(check);
      lastHoldDecision = next;
      check.confirmPause(spec.topic());
      usual = next.reason.isEmpty();
    } catch (RuntimeException failure) {
      followPause(check); // the store may have answered, and only the broker not
      onCheckFailed(check, failure);
    } finally {
      nextCheckNanos =
          clock.nanos()
              + confirmedForNanos.orElse(TopicBrokerPlacementCheck.readIntervalNanos(usual));
      checkRunning.set(false);
    }
  }

  private void followPause(TopicBrokerPlacementCheck check) {
    Optional<GroupPause> found = check.pause();
    boolean unchanged =
        found.map(next -> pause.filter(next::isSamePauseAs).isPresent()).orElse(pause.isEmpty());
    if (!unchanged) {
      pauseListener.accept(found);
    }
    pause = found;
  }

  private OptionalLong confirmUsualPlacement(TopicBrokerPlacementCheck check) {
    SharedPlacementReader reader = sharedReader;
    TopicBrokerPlacement known = usualPlacement;
    boolean owesConfirmation =
        pause.filter(one -> !one.confirmedTopics().contains(spec.topic())).isPresent();
    return reader == null || known == null || owesConfirmation || check.clusterHasChanged()
        ? OptionalLong.empty()
        : reader.confirm(known, pause);
  }

  /**
   * Handles a failed check of which broker has the topic. It warns only until the store has
   * answered once; after that, other users of the store or the broker report their failures.
   */
  private void onCheckFailed(TopicBrokerPlacementCheck check, RuntimeException failure) {
    boolean unknown = !check.hasStoreAnswered();
    LevelLog.log(
        log,
        unknown && !lastHoldDecision.equals(PLACEMENT_UNKNOWN) ? Level.WARN : Level.DEBUG,
        "The broker of group {} of {} cannot be checked; it is retried",
        spec.group(),
        spec.topic(),
        failure);
    if (unknown || lastHoldDecision.equals(PLACEMENT_UNKNOWN)) {
      lastHoldDecision = unknown ? PLACEMENT_UNKNOWN : NOT_HELD;
    }
  }

  private HoldDecision decideForNewGroup(PlacementStore store) {
    Optional<String> reason = newGroupHold.findReason(store);
    return reason.isEmpty() ? NOT_HELD : new HoldDecision(MembershipAction.LEAVE, reason);
  }

  private HoldDecision decideAction(
      TopicBrokerPlacementCheck check, TopicBrokerPlacement placement) {
    check.answerRollCall(placement);
    groupReadsSeveralBrokers =
        placement.state() == TopicBrokerPlacement.MoveState.ANYWHERE
            || check.isOnOtherBroker(placement);
    if (check.isOnOtherBroker(placement)) {
      return decideForOtherBroker(check, placement);
    }
    if (placement.state() == TopicBrokerPlacement.MoveState.MOVING) {
      return new HoldDecision(
          checkBacklogDrained() ? MembershipAction.LEAVE_WHEN_IDLE : MembershipAction.WORK,
          Optional.of(check.describeProblem(placement)));
    }
    if (placement.rollCall() != TopicBrokerPlacement.RollCallState.ASKED) {
      usualPlacement = placement;
    }
    return NOT_HELD;
  }

  /**
   * Decides for a consumer whose topic is recorded on another broker. It may work if this process
   * also reads that broker, since no message is then left behind.
   */
  private HoldDecision decideForOtherBroker(
      TopicBrokerPlacementCheck check, TopicBrokerPlacement placement) {
    boolean mayReadBoth = !hasRetryOrGapStore && placement.otherBrokerOfMove() == null;
    String why =
        check.describeProblem(placement)
            + (mayReadBoth
                ? ". If the group is to read both brokers, use --keep-both instead"
                : "");
    return mayReadBoth
            && !check.clusterHasChanged()
            && CHECKS_OF_INBOX_ONLY_CONSUMERS.stream()
                .anyMatch(one -> one.servesSamePlacement(check, placement))
        ? new HoldDecision(
            MembershipAction.WORK,
            Optional.of("this process reads two brokers, in no common order: " + why))
        : new HoldDecision(MembershipAction.LEAVE, Optional.of("it waits, because " + why));
  }

  private boolean checkBacklogDrained() {
    try {
      long left = broker.transport().admin().backlog(spec.topic(), spec.group()).messages();
      consecutiveChecksWithBacklog = left == 0 ? 0 : consecutiveChecksWithBacklog + 1;
      return consecutiveChecksWithBacklog < BACKLOG_CHECKS_TO_REJOIN;
    } catch (TransportException _) {
      return false;
    }
  }
}
