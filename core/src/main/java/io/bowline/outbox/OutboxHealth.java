// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.List;

/**
 * The health of a relay at one moment, with reasons for people.
 *
 * @param status the worst of what was found
 * @param reasons what was found; empty if UP
 * @param pending what is waiting, as counted at most {@link OutboxRelay#COUNTED_EVERY} ago while
 *     the store answers. Numbers above 10,000 may be up to two minutes old
 */
public record OutboxHealth(Status status, List<String> reasons, Pending pending) {
  /** The overall state of a relay. */
  public enum Status {
    /** The relay sends, or waits for messages. */
    UP,
    /** Messages fail or wait too long, keys are parked, or the store does not answer. */
    DEGRADED,
    /** The relay was closed. */
    CLOSED
  }

  /** Keeps a copy of the list. */
  public OutboxHealth {
    reasons = List.copyOf(reasons);
  }
}
