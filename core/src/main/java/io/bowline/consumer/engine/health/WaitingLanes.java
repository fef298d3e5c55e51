// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.HeldMessages;
import io.bowline.consumer.engine.InFlightMessage;
import io.bowline.consumer.engine.LaneMessages;
import io.bowline.consumer.engine.health.HealthSnapshot.WaitingLane;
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
  static final long FAILING_NANOS = Duration.ofSeconds(2).toNanos();

  /** The same for a call that has not returned, and for a key that is merely busy. */
  static final long SLOW_NANOS = Duration.ofSeconds(10).toNanos();

  private final int concurrency;

  /** Since when a lane has been filled by a key that makes progress. */
  private Map<LaneMessages, Long> crowded = new HashMap<>();

  /** The messages of one key, or one message without a key. */
  private static final class Run {
    final InFlightMessage front;
    int messages;

    Run(InFlightMessage front) {
      this.front = front;
    }
  }

  WaitingLanes(int concurrency) {
    this.concurrency = concurrency;
  }

  /**
   * The lanes that wait, in order.
   *
   * @param limits the transport's limit that a lane has reached
   */
  List<WaitingLane> over(HeldMessages held, IntFunction<Optional<String>> limits, long now) {
    Map<LaneMessages, Long> before = crowded;
    crowded = new HashMap<>();
    boolean idle = held.all().stream().mapToInt(LaneMessages::running).sum() < concurrency;
    List<WaitingLane> waiting = new ArrayList<>();
    for (LaneMessages lane : held.all()) {
      String limit = lane.messages == 0 ? null : limits.apply(lane.lane).orElse(null);
      if (lane.messages == 0 || (limit == null && !lane.full)) {
        continue;
      }
      List<Run> runs = runs(lane);
      Run blocked = runs.stream().filter(run -> isBlocked(run, idle, now)).findFirst().orElse(null);
      Run longest = runs.get(0);
      if (blocked != null && (lane.waitingKeys() == 0 || 2 * blocked.messages > lane.messages)) {
        waiting.add(waiting(blocked, limit));
      } else if (idle
          && lane.full
          && longest.messages > 1
          && 2 * longest.messages > lane.messages) {
        long since = before.getOrDefault(lane, now);
        crowded.put(lane, since);
        if (now - since >= SLOW_NANOS) {
          waiting.add(waiting(longest, null, WaitingLane.Cause.BUSY, since));
        }
      }
    }
    waiting.sort(Comparator.comparingInt(WaitingLane::lane));
    return waiting;
  }

  /** The longest first; of equal ones the oldest. */
  private static List<Run> runs(LaneMessages lane) {
    Map<Object, Run> runs = new LinkedHashMap<>();
    for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = inFlight.next) {
      String key = inFlight.delivery.key();
      InFlightMessage front = inFlight;
      runs.computeIfAbsent(key == null ? inFlight : key, any -> new Run(front)).messages++;
    }
    List<Run> sorted = new ArrayList<>(runs.values());
    sorted.sort(Comparator.comparingInt((Run run) -> run.messages).reversed());
    return sorted;
  }

  private static boolean isBlocked(Run run, boolean idle, long now) {
    InFlightMessage front = run.front;
    return front.failureWasSeen
        ? now - front.failureSeen >= FAILING_NANOS
        : idle && front.isAtWork() && now - front.callSeen >= SLOW_NANOS;
  }

  private static WaitingLane waiting(Run run, @Nullable String limit) {
    InFlightMessage front = run.front;
    if (!front.failureWasSeen) {
      return waiting(run, limit, WaitingLane.Cause.LONG_CALL, front.callSeen);
    }
    WaitingLane.Cause cause =
        front.deadLetterSends > 0 ? WaitingLane.Cause.DEAD_LETTER : WaitingLane.Cause.FAILING;
    return waiting(run, limit, cause, front.failureSeen);
  }

  private static WaitingLane waiting(
      Run run, @Nullable String limit, WaitingLane.Cause cause, long since) {
    InFlightMessage front = run.front;
    Class<?> failure = front.lastFailure;
    return new WaitingLane(
        front.lane.lane,
        front.lane.full ? null : limit,
        front.delivery.key(),
        run.messages,
        front.message.id(),
        cause,
        failure == null ? "" : failure.getName(),
        since);
  }
}
