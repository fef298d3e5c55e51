// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The health of a relay at one moment, with reasons for people.
 *
 * @param status the worst of what was found
 * @param reasons what was found; empty if UP
 * @param pending what is waiting, as counted at most {@link OutboxRelay#COUNTED_EVERY} ago while
 *     the store answers
 */
public record OutboxHealth(Status status, List<String> reasons, Pending pending) {
  /** The status. */
  public enum Status {
    /** It sends, or waits for messages. */
    UP,
    /** Messages fail or wait too long, keys are parked, or the store does not answer. */
    DEGRADED,
    /** It was closed. */
    CLOSED
  }

  /** Keeps a copy of the list. */
  public OutboxHealth {
    reasons = List.copyOf(reasons);
  }

  /** What is to be said of it. */
  static OutboxHealth of(
      Pending pending,
      Duration oldestAtMost,
      boolean beats,
      Optional<String> failure,
      List<String> stalls) {
    List<String> reasons = new ArrayList<>(stalls);
    if (!beats) {
      reasons.add(
          "The store does not renew the leases of this relay, which sends nothing meanwhile");
    }
    failure.ifPresent(
        what ->
            reasons.add(
                "Messages could not be read, or deleted after they were sent, within the last"
                    + " minute: "
                    + what));
    if (pending.oldest().compareTo(oldestAtMost) > 0) {
      reasons.add(
          pending.rows()
              + " messages wait, the oldest for "
              + pending.oldest()
              + ": check that the broker is available, and that a relay is running");
    }
    if (pending.parked() > 0) {
      reasons.add(
          pending.parked() + " keys are parked: see parked(), fix the cause, then unpark them");
    }
    return new OutboxHealth(reasons.isEmpty() ? Status.UP : Status.DEGRADED, reasons, pending);
  }
}
