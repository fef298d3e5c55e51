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
  private static final int MOST_LEFT = 1_000;

  private final List<InFlightMessage> left = new ArrayList<>();
  private @Nullable InFlightMessage running;
  private @Nullable InFlightMessage failing;
  private int undelivered;
  private Map<InFlightMessage, Running> calls = new HashMap<>();
  private Map<InFlightMessage, Long> failures = new HashMap<>();

  /** The running calls that the previous scan saw; empty between scans. */
  private Map<InFlightMessage, Running> earlierCalls = Map.of();

  private Map<InFlightMessage, Long> earlierFailures = Map.of();

  private record Running(int steps, long since) {}

  /** Adds messages whose handlers were running when their lanes were removed. */
  void leaves(List<InFlightMessage> messages) {
    messages.stream().limit(Math.max(0, MOST_LEFT - left.size())).forEach(left::add);
  }

  /**
   * Scans all messages, and returns a summary for the health check.
   *
   * @param ofOtherSources the messages that are being handled and do not come from the broker
   */
  Held over(HeldMessages held, List<InFlightMessage> ofOtherSources, long heldSince, long now) {
    earlierCalls = calls;
    earlierFailures = failures;
    calls = new HashMap<>();
    failures = new HashMap<>();
    running = null;
    failing = null;
    undelivered = 0;
    int unsaved = 0;
    int unstored = 0;
    for (LaneMessages lane : held.all()) {
      for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = inFlight.next) {
        see(inFlight, now);
        undelivered += inFlight.attempts.awaitsDeadLetter() ? 1 : 0;
        unsaved += inFlight.isDone() ? 1 : 0;
        unstored += inFlight.awaitsStore ? 1 : 0;
      }
    }
    for (InFlightMessage inFlight : ofOtherSources) {
      see(inFlight, now);
      undelivered += inFlight.attempts.awaitsDeadLetter() ? 1 : 0;
    }
    left.removeIf(inFlight -> !inFlight.isRunning());
    left.forEach(inFlight -> see(inFlight, now));
    earlierCalls = Map.of();
    earlierFailures = Map.of();
    return new Held(
        held.messages(),
        heldSince,
        running == null ? null : place(running, runningSince(running, now)),
        failing == null ? null : place(failing, failingSince(failing, now)),
        undelivered,
        unsaved,
        unstored);
  }

  private void see(InFlightMessage inFlight, long now) {
    if (inFlight.isRunning()) {
      int steps = inFlight.steps();
      Running seen = earlierCalls.get(inFlight);
      calls.put(inFlight, seen != null && seen.steps == steps ? seen : new Running(steps, now));
      if (running == null || runningSince(inFlight, now) < runningSince(running, now)) {
        running = inFlight;
      }
    }
    if (inFlight.isFailing()) {
      failures.put(inFlight, earlierFailures.getOrDefault(inFlight, now));
      if (failing == null || failingSince(inFlight, now) < failingSince(failing, now)) {
        failing = inFlight;
      }
    }
  }

  /** When the running call of the message was first seen; now if the last scan saw none. */
  long runningSince(InFlightMessage inFlight, long now) {
    Running seen = calls.get(inFlight);
    return seen == null ? now : seen.since;
  }

  boolean sawFailing(InFlightMessage inFlight) {
    return failures.containsKey(inFlight);
  }

  /** When the message was first seen to fail; now if the last scan did not see that. */
  long failingSince(InFlightMessage inFlight, long now) {
    return failures.getOrDefault(inFlight, now);
  }

  private static Place place(InFlightMessage inFlight, long since) {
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
        inFlight.lane.takenAfter(inFlight));
  }
}
