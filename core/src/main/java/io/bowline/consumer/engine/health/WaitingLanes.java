// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.health.HealthSnapshot.WaitingLane;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the lanes that can take no more messages because of one key. A lane that is full while its
 * keys wait for handlers is an ordinary backlog, and is not reported. It follows a {@link
 * HeldMessageScan}, whose times it reads. Confined to the polling thread.
 */
final class WaitingLanes {
  /** A key that fails for a shorter time is not reported: most retries succeed by then. */
  static final long FAILING_THRESHOLD_NANOS = Duration.ofSeconds(2).toNanos();

  /** A running call or a busy key is reported only after this time. */
  static final long SLOW_THRESHOLD_NANOS = Duration.ofSeconds(10).toNanos();

  /** Under a prefetch, a key with fewer messages in memory is not taken to fill its lane. */
  private static final int MIN_MESSAGES_UNDER_PREFETCH = 10;

  private static final String PREFETCH_LIMIT_TEXT =
      "the broker sends the lane's messages only as fast as they are handled";

  private final int concurrency;
  private final HeldMessageScan scan;

  /** The lanes that one key filled at the last check. */
  private Map<LaneMessages, Crowded> lanesFilledByOneKey = new HashMap<>();

  /**
   * Since when one key has filled a lane.
   *
   * @param lastFailureClass the class of the last failure that was seen of the key
   * @param failedAtNanos when that was
   * @param arrivalsAtStart how many messages of the lane had arrived when the key began to fill it
   */
  private record Crowded(
      long sinceNanos,
      @Nullable Class<?> lastFailureClass,
      long failedAtNanos,
      long arrivalsAtStart) {}

  /** The messages of one key, or one message without a key. */
  private static final class Run {
    final InFlightMessage firstMessage;
    int messageCount;

    /** How many messages of the key are done, and wait for the gap store instead of a handler. */
    int finishedCount;

    Run(InFlightMessage firstMessage) {
      this.firstMessage = firstMessage;
    }

    boolean fillsMostOfLane(LaneMessages lane) {
      return messageCount > 1
          && 2 * messageCount > lane.messageCount
          && 2 * finishedCount <= messageCount;
    }
  }

  WaitingLanes(int concurrency, HeldMessageScan scan) {
    this.scan = scan;
    this.concurrency = concurrency;
  }

  /**
   * Returns the lanes that one key blocks, sorted by their numbers.
   *
   * @param reachedLimitOfLane the transport's limit that a lane has reached
   * @param prefetches whether the broker sends only as much ahead as the handlers finish, so that a
   *     lane waits before it reaches a limit
   */
  List<WaitingLane> findWaitingLanes(
      HeldMessages held,
      IntFunction<Optional<String>> reachedLimitOfLane,
      boolean prefetches,
      long nowNanos) {
    Map<LaneMessages, Crowded> before = lanesFilledByOneKey;
    lanesFilledByOneKey = new HashMap<>();
    boolean idle =
        held.allLanes().stream().mapToInt(LaneMessages::runningCount).sum() < concurrency;
    List<WaitingLane> waiting = new ArrayList<>();
    for (LaneMessages lane : held.allLanes()) {
      boolean full = lane.wasFullSinceHealthCheck;
      lane.wasFullSinceHealthCheck = false;
      String limit =
          lane.messageCount == 0 ? null : reachedLimitOfLane.apply(lane.lane).orElse(null);
      boolean limited = full || limit != null;
      boolean paced = prefetches && idle && lane.messageCount >= MIN_MESSAGES_UNDER_PREFETCH;
      if (lane.messageCount == 0 || !(limited || paced)) {
        continue;
      }
      List<Run> runs = groupByKeyLargestFirst(lane);
      Run longest = runs.get(0);
      Crowded crowd = null;
      if (idle && (full || paced) && longest.fillsMostOfLane(lane)) {
        crowd = updateFilledByOneKey(before.get(lane), longest.firstMessage, nowNanos);
        lanesFilledByOneKey.put(lane, crowd);
      }
      Run blocked =
          runs.stream().filter(run -> isBlocked(run, idle, nowNanos)).findFirst().orElse(null);
      if (limited
          && blocked != null
          && (lane.waitingKeyCount() == 0 || 2 * blocked.messageCount > lane.messageCount)) {
        waiting.add(toBlockedLane(blocked, full ? null : limit, nowNanos));
      } else if (crowd != null
          && nowNanos - crowd.sinceNanos >= SLOW_THRESHOLD_NANOS
          && (limited || lane.arrivalCount() > crowd.arrivalsAtStart)) {
        boolean fails =
            crowd.lastFailureClass != null
                && nowNanos - crowd.failedAtNanos < FAILING_THRESHOLD_NANOS;
        WaitingLane.Cause cause = fails ? WaitingLane.Cause.ALL_FAILING : WaitingLane.Cause.BUSY;
        waiting.add(
            toWaitingLane(
                longest,
                full ? null : limit == null ? PREFETCH_LIMIT_TEXT : limit,
                cause,
                crowd.lastFailureClass,
                crowd.sinceNanos));
      }
    }
    waiting.sort(Comparator.comparingInt(WaitingLane::lane));
    return waiting;
  }

  private static Crowded updateFilledByOneKey(
      @Nullable Crowded before, InFlightMessage front, long nowNanos) {
    Class<?> failure = front.attempts.lastFailureClass();
    if (before == null) {
      return new Crowded(nowNanos, failure, nowNanos, front.lane.arrivalCount());
    }
    return failure == null
        ? before
        : new Crowded(before.sinceNanos, failure, nowNanos, before.arrivalsAtStart);
  }

  /**
   * Groups the messages of a lane by key: the largest group first, and of equal ones the oldest.
   */
  private static List<Run> groupByKeyLargestFirst(LaneMessages lane) {
    Map<Object, Run> runs = new LinkedHashMap<>();
    for (InFlightMessage inFlight = lane.oldest();
        inFlight != null;
        inFlight = inFlight.nextInLane) {
      String key = inFlight.delivery.orderKey();
      InFlightMessage front = inFlight;
      Run run = runs.computeIfAbsent(key == null ? inFlight : key, any -> new Run(front));
      run.messageCount++;
      run.finishedCount += inFlight.isDone() ? 1 : 0;
    }
    List<Run> sorted = new ArrayList<>(runs.values());
    sorted.sort(Comparator.comparingInt((Run run) -> run.messageCount).reversed());
    return sorted;
  }

  private boolean isBlocked(Run keyMessages, boolean hasIdleHandlers, long nowNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    return scan.sawFailing(front)
        ? nowNanos - scan.failingSinceNanos(front, nowNanos) >= FAILING_THRESHOLD_NANOS
        : hasIdleHandlers
            && front.isRunning()
            && nowNanos - scan.runningSinceNanos(front, nowNanos) >= SLOW_THRESHOLD_NANOS;
  }

  private WaitingLane toBlockedLane(Run keyMessages, @Nullable String reachedLimit, long nowNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    if (!scan.sawFailing(front)) {
      return toWaitingLane(
          keyMessages,
          reachedLimit,
          WaitingLane.Cause.LONG_CALL,
          null,
          scan.runningSinceNanos(front, nowNanos));
    }
    WaitingLane.Cause cause =
        front.attempts.awaitsDeadLetterResend()
            ? WaitingLane.Cause.DEAD_LETTER
            : front.attempts.failedCalls() == 0
                ? WaitingLane.Cause.POSTPONED
                : WaitingLane.Cause.FAILING;
    return toWaitingLane(
        keyMessages,
        reachedLimit,
        cause,
        front.attempts.lastFailureClass(),
        scan.failingSinceNanos(front, nowNanos));
  }

  private static WaitingLane toWaitingLane(
      Run keyMessages,
      @Nullable String reachedLimit,
      WaitingLane.Cause cause,
      @Nullable Class<?> failureClass,
      long sinceNanos) {
    InFlightMessage front = keyMessages.firstMessage;
    return new WaitingLane(
        front.lane.lane,
        reachedLimit,
        front.delivery.orderKey(),
        keyMessages.messageCount,
        front.message.id(),
        front.awaitsRetryStore ? WaitingLane.Cause.STORE : cause,
        failureClass == null ? "" : failureClass.getName(),
        sinceNanos);
  }
}
