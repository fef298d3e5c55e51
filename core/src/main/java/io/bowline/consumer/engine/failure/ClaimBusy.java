// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import java.time.Duration;

/** Another member, or an earlier delivery, is processing the message: nothing is wrong. */
public final class ClaimBusy extends Deferral {
  private static final long serialVersionUID = 1;

  /** The shortest wait before the next attempt: 10 ms. */
  private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(10);

  private final Duration remainingLease;

  public ClaimBusy(Duration remainingLease) {
    super("Another member has claimed the message, for another " + remainingLease, null);
    this.remainingLease = remainingLease;
  }

  /** Shortens a delay to the time for which the other claim still lasts. */
  public Duration capToRemainingLease(Duration delay) {
    Duration until =
        remainingLease.compareTo(MIN_RETRY_DELAY) < 0 ? MIN_RETRY_DELAY : remainingLease;
    return until.compareTo(delay) < 0 ? until : delay;
  }
}
