// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.health.HealthSnapshot.Held;
import io.bowline.consumer.engine.health.HealthSnapshot.Place;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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

  /** Adds messages whose handlers were running when their lanes were removed. */
  void leaves(List<InFlightMessage> messages) {
    messages.stream().limit(Math.max(0, MOST_LEFT - left.size())).forEach(left::add);
  }

  /**
   * @param stored the messages from the retry store that are being handled
   */
  Held over(HeldMessages held, List<InFlightMessage> stored, long heldSince, long now) {
    running = null;
    failing = null;
    undelivered = 0;
    int unsaved = 0;
    int unstored = 0;
    for (LaneMessages lane : held.all()) {
      for (InFlightMessage inFlight = lane.oldest(); inFlight != null; inFlight = inFlight.next) {
        see(inFlight, now);
        undelivered += inFlight.deadLetterSends > 0 ? 1 : 0;
        unsaved += inFlight.isDone() ? 1 : 0;
        unstored += inFlight.awaitsStore ? 1 : 0;
      }
    }
    for (InFlightMessage inFlight : stored) {
      see(inFlight, now);
      undelivered += inFlight.deadLetterSends > 0 ? 1 : 0;
    }
    left.removeIf(inFlight -> !inFlight.isRunning());
    left.forEach(inFlight -> see(inFlight, now));
    return new Held(
        held.messages(),
        heldSince,
        running == null ? null : place(running, running.callSeen),
        failing == null ? null : place(failing, failing.failureSeen),
        undelivered,
        unsaved,
        unstored);
  }

  private void see(InFlightMessage inFlight, long now) {
    int steps = inFlight.steps();
    if (steps != inFlight.stepsSeen) {
      inFlight.stepsSeen = steps;
      inFlight.callSeen = now;
    }
    if (inFlight.isRunning() && (running == null || inFlight.callSeen < running.callSeen)) {
      running = inFlight;
    }
    if (inFlight.isFailing()) {
      if (!inFlight.failureWasSeen) {
        inFlight.failureWasSeen = true;
        inFlight.failureSeen = now;
      }
      if (failing == null || inFlight.failureSeen < failing.failureSeen) {
        failing = inFlight;
      }
    }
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
        message, since, inFlight.calls + inFlight.deferrals, inFlight.lane.takenAfter(inFlight));
  }
}
