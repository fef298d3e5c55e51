// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.admission.CallAdmissionGate.BlockReason;
import io.bowline.consumer.engine.health.HealthSnapshot.BlockingMessage;
import io.bowline.consumer.engine.health.HealthSnapshot.InMemorySummary;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.store.SerializationFailure;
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
public final class StuckMessageScanner {
  /** The most running calls of revoked lanes that are still watched. */
  private static final int MAX_RUNNING_OF_REMOVED_LANES = 1_000;

  private final List<InFlightMessage> runningMessagesOfRemovedLanes = new ArrayList<>();
  private @Nullable InFlightMessage longestRunning;
  private @Nullable InFlightMessage longestFailing;
  private int unconfirmedDeadLetters;
  private Map<InFlightMessage, RunningCall> runningCalls = new HashMap<>();
  private Map<InFlightMessage, Long> failingSinceByMessage = new HashMap<>();

  /** The running calls that the previous scan saw; empty between scans. */
  private Map<InFlightMessage, RunningCall> callsAtPreviousScan = Map.of();

  private Map<InFlightMessage, Long> failingSinceAtPreviousScan = Map.of();

  private record RunningCall(int callStartAndEndCount, long sinceNanos) {}

  /** Adds messages whose handlers were running when their lanes were removed. */
  void watchRunningOfRemovedLanes(List<InFlightMessage> messages) {
    messages.stream()
        .limit(Math.max(0, MAX_RUNNING_OF_REMOVED_LANES - runningMessagesOfRemovedLanes.size()))
        .forEach(runningMessagesOfRemovedLanes::add);
  }

  /**
   * Scans all messages, and returns a summary for the health check.
   *
   * @param retryStoreMessages the messages that are being handled and do not come from the broker
   */
  InMemorySummary scanMessages(
      ConsumerMessageBuffer held,
      List<InFlightMessage> retryStoreMessages,
      long nonEmptySinceNanos,
      long nowNanos) {
    callsAtPreviousScan = runningCalls;
    failingSinceAtPreviousScan = failingSinceByMessage;
    runningCalls = new HashMap<>();
    failingSinceByMessage = new HashMap<>();
    longestRunning = null;
    longestFailing = null;
    unconfirmedDeadLetters = 0;
    int unsaved = 0;
    int unstored = 0;
    for (AssignedLaneState lane : held.allLanes()) {
      for (InFlightMessage inFlight = lane.oldest();
          inFlight != null;
          inFlight = inFlight.nextInLane) {
        trackIfRunningOrFailing(inFlight, nowNanos);
        unconfirmedDeadLetters += inFlight.attempts.awaitsDeadLetterResend() ? 1 : 0;
        unsaved += inFlight.isDone() ? 1 : 0;
        unstored += inFlight.awaitsRetryStore ? 1 : 0;
      }
    }
    for (InFlightMessage inFlight : retryStoreMessages) {
      trackIfRunningOrFailing(inFlight, nowNanos);
      unconfirmedDeadLetters += inFlight.attempts.awaitsDeadLetterResend() ? 1 : 0;
    }
    runningMessagesOfRemovedLanes.removeIf(inFlight -> !inFlight.isRunning());
    runningMessagesOfRemovedLanes.forEach(inFlight -> trackIfRunningOrFailing(inFlight, nowNanos));
    callsAtPreviousScan = Map.of();
    failingSinceAtPreviousScan = Map.of();
    return new InMemorySummary(
        held.messageCount(),
        nonEmptySinceNanos,
        longestRunning == null
            ? null
            : describeBlockingMessage(longestRunning, runningSinceNanos(longestRunning, nowNanos)),
        longestFailing == null
            ? null
            : describeBlockingMessage(longestFailing, failingSinceNanos(longestFailing, nowNanos)),
        unconfirmedDeadLetters,
        unsaved,
        unstored);
  }

  private void trackIfRunningOrFailing(InFlightMessage inFlight, long nowNanos) {
    if (inFlight.isRunning()) {
      int steps = inFlight.callStartAndEndCount();
      RunningCall seen = callsAtPreviousScan.get(inFlight);
      runningCalls.put(
          inFlight,
          seen != null && seen.callStartAndEndCount == steps
              ? seen
              : new RunningCall(steps, nowNanos));
      if (longestRunning == null
          || runningSinceNanos(inFlight, nowNanos) < runningSinceNanos(longestRunning, nowNanos)) {
        longestRunning = inFlight;
      }
    }
    if (inFlight.isFailing()) {
      failingSinceByMessage.put(
          inFlight, failingSinceAtPreviousScan.getOrDefault(inFlight, nowNanos));
      if (longestFailing == null
          || failingSinceNanos(inFlight, nowNanos) < failingSinceNanos(longestFailing, nowNanos)) {
        longestFailing = inFlight;
      }
    }
  }

  /** When the running call of the message was first seen; now if the last scan saw none. */
  long runningSinceNanos(InFlightMessage inFlight, long nowNanos) {
    RunningCall seen = runningCalls.get(inFlight);
    return seen == null ? nowNanos : seen.sinceNanos;
  }

  /** Why and since when a message waits for a contested row; null if the last scan saw none. */
  @Nullable BlockReason findWaitForContestedRow() {
    return failingSinceByMessage.entrySet().stream()
        .filter(failing -> failing.getKey().attempts.hasFailedSerialization())
        .map(Map.Entry::getValue)
        .min(Long::compare)
        .map(since -> new BlockReason(SerializationFailure.DESCRIPTION, since))
        .orElse(null);
  }

  boolean sawFailing(InFlightMessage inFlight) {
    return failingSinceByMessage.containsKey(inFlight);
  }

  /** When the message was first seen to fail; now if the last scan did not see that. */
  long failingSinceNanos(InFlightMessage inFlight, long nowNanos) {
    return failingSinceByMessage.getOrDefault(inFlight, nowNanos);
  }

  private static BlockingMessage describeBlockingMessage(
      InFlightMessage inFlight, long sinceNanos) {
    String message =
        String.format(
            Locale.ROOT,
            "message %s of %s (lane %d, position %s)",
            inFlight.message.id(),
            inFlight.message.topic(),
            inFlight.delivery.lane(),
            inFlight.message.origin().position());
    return new BlockingMessage(
        message,
        sinceNanos,
        inFlight.attempts.failedCalls() + inFlight.attempts.consecutiveDeferrals(),
        inFlight.lane.arrivalsAfter(inFlight));
  }
}
