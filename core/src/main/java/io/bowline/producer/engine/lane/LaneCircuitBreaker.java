// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The circuit breaker of a lane. After several failed attempts in a row the lane pauses: one
 * message at a time probes it, with back-off, until any is confirmed. Guarded by the lock of its
 * lane, except where noted.
 */
final class LaneCircuitBreaker {
  /** So many attempts that fail without a confirm in between pause the lane. */
  static final int FAILURES_BEFORE_PAUSE = 3;

  private final AtomicInteger consecutiveFailures = new AtomicInteger();
  private @Nullable LaneSend probeInFlight;
  private int failedProbes;
  private boolean probeIsDue;

  /** Whether a new message was tried in this pause: before that, the old ones may be at fault. */
  private boolean triedNewMessage;

  /** Identifies the current back-off, so that the timers of earlier ones have no effect. */
  private int backoffGeneration;

  /** Whether the lane is paused. Needs no lock. */
  boolean isPaused() {
    return consecutiveFailures.get() >= FAILURES_BEFORE_PAUSE;
  }

  /** Whether an attempt has failed since the last confirm. Needs no lock. */
  boolean hasFailedSinceConfirm() {
    return consecutiveFailures.get() > 0;
  }

  /**
   * Whether a probe may start.
   *
   * @param isFirstAttempt whether it would be the first attempt of its message
   */
  boolean mayProbe(boolean isFirstAttempt) {
    return probeInFlight == null && (probeIsDue || (isFirstAttempt && !triedNewMessage));
  }

  /** Records that an attempt begins. During a pause, that attempt is the probe. */
  void recordAttempt(LaneSend send, int attempt) {
    if (isPaused()) {
      probeInFlight = send;
      probeIsDue = false;
      triedNewMessage |= attempt == 1;
      backoffGeneration++;
    }
  }

  /** Records a confirm, and returns whether it ends a pause. */
  boolean recordConfirm() {
    boolean ends = isPaused();
    if (hasFailedSinceConfirm()) {
      consecutiveFailures.set(0);
      probeInFlight = null;
      failedProbes = 0;
      probeIsDue = false;
      triedNewMessage = false;
      backoffGeneration++;
    }
    return ends;
  }

  /** A message has ended in a way that says nothing about the lane: the next may probe at once. */
  void releaseProbe(LaneSend send) {
    if (send == probeInFlight) {
      probeInFlight = null;
      probeIsDue = true;
    }
  }

  /**
   * Records a failed attempt, and returns whether a back-off begins.
   *
   * @param willBeRetried whether the message is tried again; if none is, a pause spares the broker
   *     nothing
   */
  boolean recordFailure(LaneSend send, boolean willBeRetried) {
    if (send == probeInFlight) {
      probeInFlight = null;
      failedProbes++;
      return true;
    }
    if (isPaused() || !willBeRetried) {
      return false;
    }
    return consecutiveFailures.incrementAndGet() == FAILURES_BEFORE_PAUSE;
  }

  int failedProbes() {
    return failedProbes;
  }

  /** The current back-off, for {@link #endBackOff}. */
  int backoffGeneration() {
    return backoffGeneration;
  }

  void endBackOff(int generation) {
    probeIsDue |= generation == backoffGeneration;
  }
}
