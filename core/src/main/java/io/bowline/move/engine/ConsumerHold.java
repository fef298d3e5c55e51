// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides whether a consumer may be a member of its group. It may not while its topic is on another
 * broker. During a move it leaves once it has nothing to do, because RabbitMQ counts all messages
 * of a group only while that has no member.
 *
 * <p>After the start, the store is asked on a thread of its own. If it fails, the last answer stays
 * valid. Confined to the polling thread, except {@link #reason} and {@link #isOnHold}.
 */
public final class ConsumerHold {
  private static final Logger log = LoggerFactory.getLogger(ConsumerHold.class);

  /**
   * A drained consumer rejoins its group after this many checks in a row found a backlog. The move
   * removes watermarks sooner than that.
   */
  private static final int BACKLOG_CHECKS_TO_REJOIN = 3;

  /** The checks of this process's consumers whose only store is an inbox or a version guard. */
  private static final Set<PlacementCheck> INBOX_ONLY_CHECKS = ConcurrentHashMap.newKeySet();

  private enum Action {
    WORK,
    LEAVE_WHEN_IDLE,
    LEAVE
  }

  private record Answer(Action action, Optional<String> reason) {}

  private static final Answer NOT_HELD = new Answer(Action.WORK, Optional.empty());
  private static final Answer PLACEMENT_UNKNOWN =
      new Answer(
          Action.LEAVE,
          Optional.of("it waits until its store answers on which broker its topic is"));

  private final @Nullable PlacementCheck placementCheck;
  private final Connected broker;
  private final SubscriptionSpec spec;
  private final SteadyClock clock;
  private final boolean hasLaneState;
  private volatile boolean checkRunning;
  private boolean sawClusterChange;
  private int checksWithBacklog = BACKLOG_CHECKS_TO_REJOIN;
  private volatile long nextCheckNanos;
  private volatile Answer lastAnswer = NOT_HELD;

  /**
   * @param ofLanes the placements of a retry store or a gap store, which can serve only one broker
   * @param ofHandler the placements of an inbox, which may serve several brokers on purpose
   */
  public ConsumerHold(
      Connected broker,
      SubscriptionSpec spec,
      Optional<PlacementStore> ofLanes,
      Optional<PlacementStore> ofHandler,
      Set<String> letterTopics) {
    Placement.Owner owner = Placement.Owner.group(spec.group(), spec.topic());
    this.placementCheck =
        PlacementCheck.of(broker, ofLanes.or(() -> ofHandler), owner, letterTopics);
    this.broker = broker;
    this.spec = spec;
    this.clock = broker.machine().clock();
    this.hasLaneState = ofLanes.isPresent();
  }

  /**
   * Whether the consumer must not join yet; waits for the broker and the store.
   *
   * @throws TransportException if the broker cannot be reached
   */
  public boolean mustWaitAtStart() {
    if (placementCheck != null) {
      placementCheck.identifyBroker();
      if (!hasLaneState) {
        INBOX_ONLY_CHECKS.add(placementCheck);
      }
      refreshAnswer(placementCheck);
    }
    return mustStayOutOfGroup(true);
  }

  /**
   * Whether the consumer must be out of its group. Does not wait.
   *
   * @param idle whether it has no message in memory
   */
  public boolean mustStayOutOfGroup(boolean idle) {
    PlacementCheck by = placementCheck;
    if (by != null && !checkRunning && isCheckDue(by)) {
      checkRunning = true;
      broker.machine().start(() -> refreshAnswer(by), "bowline-placement-" + spec.group());
    }
    Action action = lastAnswer.action;
    return action == Action.LEAVE || (idle && action == Action.LEAVE_WHEN_IDLE);
  }

  private boolean isCheckDue(PlacementCheck by) {
    if (!sawClusterChange && by.clusterHasChanged()) {
      sawClusterChange = true;
      return true;
    }
    return clock.nanos() - nextCheckNanos >= 0;
  }

  /** The consumer has ended, or has failed to start. */
  public void close() {
    if (placementCheck != null) {
      INBOX_ONLY_CHECKS.remove(placementCheck);
    }
  }

  /**
   * What the consumer's health reports about a move or another broker; empty if there is neither.
   */
  public Optional<String> reason() {
    return lastAnswer.reason;
  }

  /** Whether the consumer is out of its group because of a move or another broker. */
  public boolean isOnHold() {
    Answer now = lastAnswer;
    return now.action != Action.WORK && !now.equals(PLACEMENT_UNKNOWN);
  }

  private void refreshAnswer(PlacementCheck by) {
    boolean usual = false;
    try {
      Answer next =
          by.readOrRecordPlacement(spec.topic())
              .map(placed -> decideAction(by, placed))
              .orElse(NOT_HELD);
      if (next.reason.isPresent() && !next.reason.equals(lastAnswer.reason)) {
        log.warn("Consumer {} of {}: {}", spec.group(), spec.topic(), next.reason.get());
      }
      lastAnswer = next;
      usual = next.reason.isEmpty();
    } catch (RuntimeException failure) {
      onCheckFailed(by, failure);
    } finally {
      nextCheckNanos = clock.nanos() + PlacementCheck.pauseNanos(usual);
      checkRunning = false;
    }
  }

  /**
   * Warns only until the store has answered once. After that, other users of the store or the
   * broker report their failures.
   */
  private void onCheckFailed(PlacementCheck by, RuntimeException failure) {
    boolean unknown = !by.hasRead();
    log.atLevel(unknown && !lastAnswer.equals(PLACEMENT_UNKNOWN) ? Level.WARN : Level.DEBUG)
        .setCause(failure)
        .log(
            "The broker of group {} of {} cannot be checked; it is retried",
            spec.group(),
            spec.topic());
    if (unknown || lastAnswer.equals(PLACEMENT_UNKNOWN)) {
      lastAnswer = unknown ? PLACEMENT_UNKNOWN : NOT_HELD;
    }
  }

  private Answer decideAction(PlacementCheck by, Placement placed) {
    by.answerRollCall(placed);
    if (by.isElsewhere(placed)) {
      return decideForOtherBroker(by, placed);
    }
    return placed.state() == Placement.State.MOVING
        ? new Answer(
            isDrained() ? Action.LEAVE_WHEN_IDLE : Action.WORK,
            Optional.of(by.describeProblem(placed)))
        : NOT_HELD;
  }

  /** A process that also reads the recorded broker strands nothing, and reads both on purpose. */
  private Answer decideForOtherBroker(PlacementCheck by, Placement placed) {
    boolean mayReadBoth = !hasLaneState && placed.other() == null;
    String why =
        by.describeProblem(placed)
            + (mayReadBoth
                ? ". If the group is to read both brokers, use --keep-both instead"
                : "");
    return mayReadBoth
            && !by.clusterHasChanged()
            && INBOX_ONLY_CHECKS.stream().anyMatch(one -> one.servesSamePlacement(by, placed))
        ? new Answer(
            Action.WORK, Optional.of("this process reads two brokers, in no common order: " + why))
        : new Answer(Action.LEAVE, Optional.of("it waits, because " + why));
  }

  private boolean isDrained() {
    try {
      long left = broker.transport().admin().backlog(spec.topic(), spec.group()).messages();
      checksWithBacklog = left == 0 ? 0 : checksWithBacklog + 1;
      return checksWithBacklog < BACKLOG_CHECKS_TO_REJOIN;
    } catch (TransportException uncounted) {
      return false;
    }
  }
}
