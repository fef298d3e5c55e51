// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The circuit breaker of a lane. After several failed attempts in a row the lane pauses: one
 * message at a time probes it, with back-off, until any is confirmed. Guarded by the lock of its
 * lane, except where noted.
 */
final class LanePause {
  /** So many attempts that fail without a confirm in between pause the lane. */
  static final int FAILURES = 3;

  private final AtomicInteger failures = new AtomicInteger();
  private @Nullable LaneSend probe;
  private int failedProbes;
  private boolean due;

  /** Whether a new message was tried in this pause: before that, the old ones may be at fault. */
  private boolean triedNew;

  /** Identifies the current back-off, so that the timers of earlier ones have no effect. */
  private int backOff;

  /** Whether the lane is paused. Needs no lock. */
  boolean isOn() {
    return failures.get() >= FAILURES;
  }

  /** Whether an attempt has failed since the last confirm. Needs no lock. */
  boolean awaitsConfirm() {
    return failures.get() > 0;
  }

  /**
   * Whether a probe may start.
   *
   * @param isNew whether it would be the first attempt of its message
   */
  boolean mayProbe(boolean isNew) {
    return probe == null && (due || (isNew && !triedNew));
  }

  /** Records that an attempt begins. During a pause, that attempt is the probe. */
  void recordAttempt(LaneSend send, int attempt) {
    if (isOn()) {
      probe = send;
      due = false;
      triedNew |= attempt == 1;
      backOff++;
    }
  }

  /** Records a confirm, and returns whether it ends a pause. */
  boolean recordConfirm() {
    boolean ends = isOn();
    if (awaitsConfirm()) {
      failures.set(0);
      probe = null;
      failedProbes = 0;
      due = false;
      triedNew = false;
      backOff++;
    }
    return ends;
  }

  /** A message has ended in a way that says nothing about the lane: the next may probe at once. */
  void releaseProbe(LaneSend send) {
    if (send == probe) {
      probe = null;
      due = true;
    }
  }

  /**
   * Records a failed attempt, and returns whether a back-off begins.
   *
   * @param retried whether the message is tried again; if none is, a pause spares the broker
   *     nothing
   */
  boolean recordFailure(LaneSend send, boolean retried) {
    if (send == probe) {
      probe = null;
      failedProbes++;
      return true;
    }
    if (isOn() || !retried) {
      return false;
    }
    return failures.incrementAndGet() == FAILURES;
  }

  int failedProbes() {
    return failedProbes;
  }

  /** The current back-off, for {@link #endBackOff}. */
  int backOff() {
    return backOff;
  }

  void endBackOff(int which) {
    due |= which == backOff;
  }
}
