// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import java.time.Duration;

/**
 * Estimates how long concurrent calls take, period by period. Running calls count too, so the
 * estimate grows while they hang. Not thread-safe.
 */
final class CallTimer {
  private int runningCount;
  private int endedInPeriod;
  private long callNanosInPeriod;
  private long countedUntilNanos;
  private long lastPeriodMeanNanos;
  private Duration meanDuration = Duration.ZERO;

  void recordStart(long nowNanos) {
    addTimeOfRunningCalls(nowNanos);
    runningCount++;
  }

  void recordEnd(long nowNanos) {
    addTimeOfRunningCalls(nowNanos);
    runningCount--;
    endedInPeriod++;
  }

  private void addTimeOfRunningCalls(long nowNanos) {
    callNanosInPeriod += runningCount * (nowNanos - countedUntilNanos);
    countedUntilNanos = nowNanos;
  }

  /** Updates the mean duration. The time of a period in which no call has ended is carried over. */
  void endPeriod(long nowNanos) {
    addTimeOfRunningCalls(nowNanos);
    long meanNanos = callNanosInPeriod / Math.max(1, Math.max(endedInPeriod, runningCount));
    meanDuration = Duration.ofNanos(Math.min(meanNanos, lastPeriodMeanNanos));
    lastPeriodMeanNanos = meanNanos;
    if (endedInPeriod > 0) {
      endedInPeriod = 0;
      callNanosInPeriod = 0;
    }
  }

  /** The mean duration of a call in the faster of the last two periods, so one pause is ignored. */
  Duration meanDuration() {
    return meanDuration;
  }

  int runningCount() {
    return runningCount;
  }

  boolean wasIdleInPeriod() {
    return runningCount == 0 && endedInPeriod == 0;
  }
}
