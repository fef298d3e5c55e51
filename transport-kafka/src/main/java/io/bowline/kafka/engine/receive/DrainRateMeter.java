// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.concurrent.TimeUnit;

/**
 * How quickly the fetched records of a lane are handed out. Times are those of {@code
 * System.nanoTime}. Pure; confined to the polling thread.
 */
final class DrainRateMeter {
  /** The drain rate is measured over the current period of this length and the previous one. */
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private long periodStartNanos;
  private long currentPeriodBytes;
  private long previousPeriodBytes;

  void recordHandedOut(long handedOutBytes, long now) {
    advancePeriod(now);
    currentPeriodBytes += handedOutBytes;
  }

  /** Whether so many bytes would be handed out within so many nanoseconds. */
  boolean canDrainWithin(long remainingBytes, long withinNanos, long now) {
    advancePeriod(now);
    long measured = now - periodStartNanos + (previousPeriodBytes > 0 ? PERIOD_NANOS : 0);
    return (double) (currentPeriodBytes + previousPeriodBytes) * withinNanos
        > (double) remainingBytes * measured;
  }

  private void advancePeriod(long now) {
    long elapsed = now - periodStartNanos;
    if (elapsed >= PERIOD_NANOS || currentPeriodBytes + previousPeriodBytes == 0) {
      previousPeriodBytes = elapsed < 2 * PERIOD_NANOS ? currentPeriodBytes : 0;
      currentPeriodBytes = 0;
      periodStartNanos = now;
    }
  }
}
