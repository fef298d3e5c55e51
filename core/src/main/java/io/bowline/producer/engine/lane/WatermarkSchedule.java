// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;

/**
 * Decides when the next watermark of a lane is due: soon after new messages, otherwise rarely, and
 * one at a time. Guarded by the lock of its lane. Pure.
 */
final class WatermarkSchedule {
  /** Without new messages, a lane is marked after this many intervals. */
  static final int IDLE_INTERVALS = 3;

  /** The last number that a stored watermark covers. */
  private long announced = -1;

  private long announcedAt;
  private boolean inFlight;
  private long givenAt;

  /** Whether to hand over this watermark now; if so, it is in flight. */
  boolean beginIfDue(LaneNumber mark, Pace pace, long now) {
    boolean waits = inFlight && now - givenAt < pace.overdue;
    boolean progress = mark.promised() != announced || mark.opens() > 0 || !mark.voided().isEmpty();
    boolean due = progress || now - announcedAt >= IDLE_INTERVALS * pace.interval;
    if (waits || !due) {
      return false;
    }
    inFlight = true;
    givenAt = now;
    return true;
  }

  /** Records that the broker has stored the watermark. */
  void recordConfirm(LaneNumber mark) {
    inFlight = false;
    announced = mark.promised();
    announcedAt = givenAt;
  }

  /**
   * Records that the watermark was not confirmed. It needs no retry, since the next one covers it.
   */
  void recordFailure() {
    inFlight = false;
  }

  /**
   * The intervals, in nanoseconds.
   *
   * @param interval between two checks of a lane
   * @param overdue how long the broker has for its answer
   */
  record Pace(long interval, long overdue) {
    /** The longest from one watermark of a lane to the next, in milliseconds, at least 1. */
    long withinMillis() {
      return Math.max(1, IDLE_INTERVALS * interval / 1_000_000);
    }
  }
}
