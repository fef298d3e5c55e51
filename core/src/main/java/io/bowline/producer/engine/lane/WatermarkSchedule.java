// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;

/**
 * Decides when the next watermark of a lane is due: soon after new messages, otherwise rarely, and
 * one at a time. Guarded by the lock of its lane. Pure.
 */
final class WatermarkSchedule {
  /** Without new messages, a lane gets a watermark after this many intervals. */
  static final int INTERVALS_BETWEEN_IDLE_WATERMARKS = 3;

  /** The last number that a stored watermark covers. */
  private long lastAnnouncedNumber = -1;

  private long announcedAtNanos;
  private boolean inFlight;
  private long handedOverAtNanos;

  /** Whether to hand over this watermark now; if so, it is in flight. */
  boolean beginIfDue(LaneNumber watermark, WatermarkIntervals pace, long nowNanos) {
    boolean waits = inFlight && nowNanos - handedOverAtNanos < pace.overdueAfterNanos;
    boolean progress =
        watermark.promised() != lastAnnouncedNumber
            || watermark.opens() > 0
            || !watermark.voided().isEmpty();
    boolean due =
        progress
            || nowNanos - announcedAtNanos
                >= INTERVALS_BETWEEN_IDLE_WATERMARKS * pace.intervalNanos;
    if (waits || !due) {
      return false;
    }
    inFlight = true;
    handedOverAtNanos = nowNanos;
    return true;
  }

  /** Records that the broker has stored the watermark. */
  void recordConfirm(LaneNumber watermark) {
    inFlight = false;
    lastAnnouncedNumber = watermark.promised();
    announcedAtNanos = handedOverAtNanos;
  }

  /**
   * Records that the watermark was not confirmed. It needs no retry, since the next one covers it.
   */
  void recordFailure() {
    inFlight = false;
  }

  /**
   * The timing of a lane's watermarks, in nanoseconds.
   *
   * @param intervalNanos between two checks of a lane
   * @param overdueAfterNanos how long the broker has for its answer
   */
  record WatermarkIntervals(long intervalNanos, long overdueAfterNanos) {
    /** The longest from one watermark of a lane to the next, in milliseconds, at least 1. */
    long maxIntervalMillis() {
      return Math.max(1, INTERVALS_BETWEEN_IDLE_WATERMARKS * intervalNanos / 1_000_000);
    }
  }
}
