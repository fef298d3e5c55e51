// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Predicate;

/**
 * Counts the held messages that handlers can work on: not those that wait for a retry or the retry
 * store, and not the later ones of their keys. It reads what handler threads write, so a count may
 * be slightly out of date. Confined to the polling thread.
 */
public final class RunnableMessageCounter {
  /** A call that takes longer blocks its key as a retry does, so that other keys are fetched. */
  private static final Duration LONG_CALL_THRESHOLD = Duration.ofSeconds(5);

  private final IntSupplier concurrency;

  /** When each running call was first seen. */
  private Map<InFlightMessage, Instant> callFirstSeenAt = new HashMap<>();

  public RunnableMessageCounter(IntSupplier concurrency) {
    this.concurrency = concurrency;
  }

  /** How many messages of a lane will be finished without a retry, if their handlers succeed. */
  public static int countInLane(AssignedLaneState lane) {
    return countInLane(lane, _ -> false, Integer.MAX_VALUE);
  }

  private static int countInLane(
      AssignedLaneState lane, Predicate<InFlightMessage> isHanging, int countLimit) {
    Set<String> blockedKeys = new HashSet<>();

    int runnable = 0;
    for (InFlightMessage inFlight = lane.oldest();
        inFlight != null && runnable < countLimit;
        inFlight = inFlight.nextInLane) {
      String key = inFlight.queueKey();
      if (inFlight.attempts.blocksKey() || inFlight.awaitsRetryStore || isHanging.test(inFlight)) {
        if (key != null) {
          blockedKeys.add(key);
        }
      } else if (key == null || !blockedKeys.contains(key)) {
        runnable++;
      }
    }
    return runnable;
  }

  /** The lanes with room that need more messages although none of theirs was finished. */
  public Set<Integer> findStarvedLanes(Collection<AssignedLaneState> lanes, Instant now) {
    Map<InFlightMessage, Instant> before = callFirstSeenAt;
    callFirstSeenAt = new HashMap<>();
    Predicate<InFlightMessage> hangs =
        inFlight -> {
          if (!inFlight.isRunning()) {
            return false;
          }
          Instant since = before.getOrDefault(inFlight, now);
          callFirstSeenAt.put(inFlight, since);
          return since.plus(LONG_CALL_THRESHOLD).isBefore(now);
        };
    boolean few = lanes.stream().mapToInt(lane -> lane.messageCount).sum() < concurrency.getAsInt();
    Set<Integer> starved = new HashSet<>();
    for (AssignedLaneState lane : lanes) {
      if (lane.roomForMessages == 0) {
        continue;
      }
      int runnable = countInLane(lane, hangs, concurrency.getAsInt());
      if (few || runnable < Math.min(concurrency.getAsInt(), lane.messageCount - runnable)) {
        starved.add(lane.lane);
      }
    }
    return starved;
  }
}
