// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import java.time.Duration;

/** Another member, or an earlier delivery, is processing the message: nothing is wrong. */
public final class ClaimBusy extends Deferral {
  private static final long serialVersionUID = 1;

  /** The shortest wait before the next attempt: 10 ms. */
  private static final Duration SHORTEST = Duration.ofMillis(10);

  private final Duration left;

  public ClaimBusy(Duration left) {
    super("Another member has claimed the message, for another " + left, null);
    this.left = left;
  }

  /** Shortens a delay to the time for which the other claim still lasts. */
  public Duration atMost(Duration delay) {
    Duration until = left.compareTo(SHORTEST) < 0 ? SHORTEST : left;
    return until.compareTo(delay) < 0 ? until : delay;
  }
}
