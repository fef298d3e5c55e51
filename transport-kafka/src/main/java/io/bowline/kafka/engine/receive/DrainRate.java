// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.concurrent.TimeUnit;

/**
 * How quickly the fetched records of a lane are handed out. Times are those of {@code
 * System.nanoTime}. Pure; confined to the polling thread.
 */
final class DrainRate {
  /** The drain rate is measured over the current period of this length and the previous one. */
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private long periodStart;
  private long bytes;
  private long bytesBefore;

  void taken(long more, long now) {
    advance(now);
    bytes += more;
  }

  /** Whether so many bytes would be handed out within so many nanoseconds. */
  boolean drains(long left, long within, long now) {
    advance(now);
    long measured = now - periodStart + (bytesBefore > 0 ? PERIOD_NANOS : 0);
    return (double) (bytes + bytesBefore) * within > (double) left * measured;
  }

  private void advance(long now) {
    long elapsed = now - periodStart;
    if (elapsed >= PERIOD_NANOS || bytes + bytesBefore == 0) {
      bytesBefore = elapsed < 2 * PERIOD_NANOS ? bytes : 0;
      bytes = 0;
      periodStart = now;
    }
  }
}
