// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.send.ProducerSettings;
import java.time.Duration;

/**
 * The time limits of a send, in nanoseconds.
 *
 * @param deadlineNanos from the arrival in its lane to its outcome
 * @param deadlineSetByUser whether the user set the deadline; otherwise a wait does not count while
 *     the lane gets confirms
 * @param firstAttemptWithinNanos the latest start of the first attempt. It leaves time to wait for
 *     the limit also if the deadline is hardly longer than the confirm timeout
 * @param overdueAfterNanos an attempt counts as failed after so long without a confirm of an
 *     earlier one
 * @param checkIntervalNanos how often these limits are checked
 */
record SendTimeLimits(
    long deadlineNanos,
    boolean deadlineSetByUser,
    long firstAttemptWithinNanos,
    long overdueAfterNanos,
    long checkIntervalNanos) {
  private static final long MAX_CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MIN_CHECK_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  static SendTimeLimits of(ProducerSettings settings) {
    long deadline = SteadyClock.nanos(settings.deadline());
    long timeout = SteadyClock.nanos(settings.confirmTimeout());
    return new SendTimeLimits(
        deadline,
        settings.deadlineSetByUser(),
        Math.max(settings.lastAttemptWithinNanos(), deadline / 2),
        timeout + timeout / 2,
        Math.max(MIN_CHECK_INTERVAL_NANOS, Math.min(MAX_CHECK_INTERVAL_NANOS, timeout / 4)));
  }
}
