// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.health.HealthSnapshot.Held;
import io.bowline.consumer.engine.health.HealthSnapshot.Place;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Searches the messages in memory, at intervals, for handlers that run for long and messages that
 * fail for long, so that handlers need not read a clock. A call or failure counts from the first
 * scan that saw it. Confined to the polling thread.
 */
public final class HeldMessageScan {
  /** The most running calls of revoked lanes that are still watched. */
  private static final int MAX_RUNNING_OF_REMOVED_LANES = 1_000;

  private final List<InFlightMessage> runningOfRemovedLanes = new ArrayList<>();
  private @Nullable InFlightMessage longestRunning;
  private @Nullable InFlightMessage longestFailing;
  private int unconfirmedDeadLetters;
  private Map<InFlightMessage, Running> runningCalls = new HashMap<>();
  private Map<InFlightMessage, Long> failingSinceByMessage = new HashMap<>();

  /** The running calls that the previous scan saw; empty between scans. */
  private Map<InFlightMessage, Running> earlierCalls = Map.of();

  private Map<InFlightMessage, Long> earlierFailures = Map.of();

  private record Running(int callTransitions, long sinceNanos) {}

  /** Adds messages whose handlers were running when their lanes were removed. */
  void watchRunningOfRemovedLanes(List<InFlightMessage> messages) {
    messages.stream()
        .limit(Math.max(0, MAX_RUNNING_OF_REMOVED_LANES - runningOfRemovedLanes.size()))
        .forEach(runningOfRemovedLanes::add);
  }

  /**
   * Scans all messages, and returns a summary for the health check.
   *
   * @param ofOtherSources the messages that are being handled and do not come from the broker
   */
  Held scanMessages(
      HeldMessages held, List<InFlightMessage> ofOtherSources, long heldSince, long now) {
    earlierCalls = runningCalls;
    earlierFailures = failingSinceByMessage;
    runningCalls = new HashMap<>();
    failingSinceByMessage = new HashMap<>();
    longestRunning = null;
    longestFailing = null;
    unconfirmedDeadLetters = 0;
    int unsaved = 0;
    int unstored = 0;
    for (LaneMessages lane : held.allLanes()) {
      for (InFlightMessage inFlight = lane.oldest();
          inFlight != null;
          inFlight = inFlight.nextInLane) {
        inspectMessage(inFlight, now);
        unconfirmedDeadLetters += inFlight.attempts.awaitsDeadLetter() ? 1 : 0;
        unsaved += inFlight.isDone() ? 1 : 0;
        unstored += inFlight.awaitsStore ? 1 : 0;
      }
    }
    for (InFlightMessage inFlight : ofOtherSources) {
      inspectMessage(inFlight, now);
      unconfirmedDeadLetters += inFlight.attempts.awaitsDeadLetter() ? 1 : 0;
    }
    runningOfRemovedLanes.removeIf(inFlight -> !inFlight.isRunning());
    runningOfRemovedLanes.forEach(inFlight -> inspectMessage(inFlight, now));
    earlierCalls = Map.of();
    earlierFailures = Map.of();
    return new Held(
        held.messageCount(),
        heldSince,
        longestRunning == null
            ? null
            : describeBlockingMessage(longestRunning, runningSince(longestRunning, now)),
        longestFailing == null
            ? null
            : describeBlockingMessage(longestFailing, failingSince(longestFailing, now)),
        unconfirmedDeadLetters,
        unsaved,
        unstored);
  }

  private void inspectMessage(InFlightMessage inFlight, long now) {
    if (inFlight.isRunning()) {
      int steps = inFlight.callTransitions();
      Running seen = earlierCalls.get(inFlight);
      runningCalls.put(
          inFlight, seen != null && seen.callTransitions == steps ? seen : new Running(steps, now));
      if (longestRunning == null
          || runningSince(inFlight, now) < runningSince(longestRunning, now)) {
        longestRunning = inFlight;
      }
    }
    if (inFlight.isFailing()) {
      failingSinceByMessage.put(inFlight, earlierFailures.getOrDefault(inFlight, now));
      if (longestFailing == null
          || failingSince(inFlight, now) < failingSince(longestFailing, now)) {
        longestFailing = inFlight;
      }
    }
  }

  /** When the running call of the message was first seen; now if the last scan saw none. */
  long runningSince(InFlightMessage inFlight, long now) {
    Running seen = runningCalls.get(inFlight);
    return seen == null ? now : seen.sinceNanos;
  }

  boolean sawFailing(InFlightMessage inFlight) {
    return failingSinceByMessage.containsKey(inFlight);
  }

  /** When the message was first seen to fail; now if the last scan did not see that. */
  long failingSince(InFlightMessage inFlight, long now) {
    return failingSinceByMessage.getOrDefault(inFlight, now);
  }

  private static Place describeBlockingMessage(InFlightMessage inFlight, long since) {
    String message =
        String.format(
            Locale.ROOT,
            "message %s of %s (lane %d, position %s)",
            inFlight.message.id(),
            inFlight.message.topic(),
            inFlight.delivery.lane(),
            inFlight.message.origin().position());
    return new Place(
        message,
        since,
        inFlight.attempts.failedCalls() + inFlight.attempts.deferrals(),
        inFlight.lane.arrivalsAfter(inFlight));
  }
}
