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

  /** Needs no lock. */
  boolean isOn() {
    return failures.get() >= FAILURES;
  }

  /** Whether a confirm would change anything. Needs no lock. */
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

  /** An attempt begins; in a pause it is the probe. */
  void handedOver(LaneSend send, int attempt) {
    if (isOn()) {
      probe = send;
      due = false;
      triedNew |= attempt == 1;
      backOff++;
    }
  }

  /** A message was confirmed; whether that ends a pause. */
  boolean confirmed() {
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
  void inconclusive(LaneSend send) {
    if (send == probe) {
      probe = null;
      due = true;
    }
  }

  /**
   * An attempt failed; whether a back-off begins.
   *
   * @param retried whether the message is tried again; if none is, a pause spares the broker
   *     nothing
   */
  boolean failed(LaneSend send, boolean retried) {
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

  /** The current back-off, for {@link #backOffEnded}. */
  int backOff() {
    return backOff;
  }

  void backOffEnded(int which) {
    due |= which == backOff;
  }
}
