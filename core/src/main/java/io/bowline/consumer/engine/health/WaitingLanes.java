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
   * @param failure the class of the last failure that was seen of the key
   * @param failedAtNanos when that was
   * @param arrivalsAtStart how many messages of the lane had arrived when the key began to fill it
   */
  private record Crowded(
      long sinceNanos, @Nullable Class<?> failure, long failedAtNanos, long arrivalsAtStart) {}

  /** The messages of one key, or one message without a key. */
  private static final class Run {
    final InFlightMessage front;
    int messages;

    /** How many messages of the key are done, and wait for the gap store instead of a handler. */
    int finishedCount;

    Run(InFlightMessage front) {
      this.front = front;
    }

    boolean fillsMostOfLane(LaneMessages lane) {
      return messages > 1 && 2 * messages > lane.messageCount && 2 * finishedCount <= messages;
    }
  }

  WaitingLanes(int concurrency, HeldMessageScan scan) {
    this.scan = scan;
    this.concurrency = concurrency;
  }

  /**
   * The lanes that wait, in order.
   *
   * @param limits the transport's limit that a lane has reached
   * @param prefetches whether the broker sends only as much ahead as the handlers finish, so that a
   *     lane waits before it reaches a limit
   */
  List<WaitingLane> findWaitingLanes(
      HeldMessages held, IntFunction<Optional<String>> limits, boolean prefetches, long now) {
    Map<LaneMessages, Crowded> before = lanesFilledByOneKey;
    lanesFilledByOneKey = new HashMap<>();
    boolean idle =
        held.allLanes().stream().mapToInt(LaneMessages::runningCount).sum() < concurrency;
    List<WaitingLane> waiting = new ArrayList<>();
    for (LaneMessages lane : held.allLanes()) {
      boolean full = lane.wasFull;
      lane.wasFull = false;
      String limit = lane.messageCount == 0 ? null : limits.apply(lane.lane).orElse(null);
      boolean limited = full || limit != null;
      boolean paced = prefetches && idle && lane.messageCount >= MIN_MESSAGES_UNDER_PREFETCH;
      if (lane.messageCount == 0 || !(limited || paced)) {
        continue;
      }
      List<Run> runs = groupByKeyLargestFirst(lane);
      Run longest = runs.get(0);
      Crowded crowd = null;
      if (idle && (full || paced) && longest.fillsMostOfLane(lane)) {
        crowd = nextCrowdedState(before.get(lane), longest.front, now);
        lanesFilledByOneKey.put(lane, crowd);
      }
      Run blocked = runs.stream().filter(run -> isBlocked(run, idle, now)).findFirst().orElse(null);
      if (limited
          && blocked != null
          && (lane.waitingKeys() == 0 || 2 * blocked.messages > lane.messageCount)) {
        waiting.add(toBlockedLane(blocked, full ? null : limit, now));
      } else if (crowd != null
          && now - crowd.sinceNanos >= SLOW_THRESHOLD_NANOS
          && (limited || lane.arrivalCount() > crowd.arrivalsAtStart)) {
        boolean fails =
            crowd.failure != null && now - crowd.failedAtNanos < FAILING_THRESHOLD_NANOS;
        WaitingLane.Cause cause = fails ? WaitingLane.Cause.ALL_FAILING : WaitingLane.Cause.BUSY;
        waiting.add(
            toWaitingLane(
                longest,
                full ? null : limit == null ? PREFETCH_LIMIT_TEXT : limit,
                cause,
                crowd.failure,
                crowd.sinceNanos));
      }
    }
    waiting.sort(Comparator.comparingInt(WaitingLane::lane));
    return waiting;
  }

  private static Crowded nextCrowdedState(
      @Nullable Crowded before, InFlightMessage front, long now) {
    Class<?> failure = front.attempts.lastFailure();
    if (before == null) {
      return new Crowded(now, failure, now, front.lane.arrivalCount());
    }
    return failure == null
        ? before
        : new Crowded(before.sinceNanos, failure, now, before.arrivalsAtStart);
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
      run.messages++;
      run.finishedCount += inFlight.isDone() ? 1 : 0;
    }
    List<Run> sorted = new ArrayList<>(runs.values());
    sorted.sort(Comparator.comparingInt((Run run) -> run.messages).reversed());
    return sorted;
  }

  private boolean isBlocked(Run run, boolean idle, long now) {
    InFlightMessage front = run.front;
    return scan.sawFailing(front)
        ? now - scan.failingSince(front, now) >= FAILING_THRESHOLD_NANOS
        : idle && front.isRunning() && now - scan.runningSince(front, now) >= SLOW_THRESHOLD_NANOS;
  }

  private WaitingLane toBlockedLane(Run run, @Nullable String limit, long now) {
    InFlightMessage front = run.front;
    if (!scan.sawFailing(front)) {
      return toWaitingLane(
          run, limit, WaitingLane.Cause.LONG_CALL, null, scan.runningSince(front, now));
    }
    WaitingLane.Cause cause =
        front.attempts.awaitsDeadLetter()
            ? WaitingLane.Cause.DEAD_LETTER
            : front.attempts.failedCalls() == 0
                ? WaitingLane.Cause.POSTPONED
                : WaitingLane.Cause.FAILING;
    return toWaitingLane(
        run, limit, cause, front.attempts.lastFailure(), scan.failingSince(front, now));
  }

  private static WaitingLane toWaitingLane(
      Run run,
      @Nullable String limit,
      WaitingLane.Cause cause,
      @Nullable Class<?> failure,
      long since) {
    InFlightMessage front = run.front;
    return new WaitingLane(
        front.lane.lane,
        limit,
        front.delivery.orderKey(),
        run.messages,
        front.message.id(),
        front.awaitsStore ? WaitingLane.Cause.STORE : cause,
        failure == null ? "" : failure.getName(),
        since);
  }
}
