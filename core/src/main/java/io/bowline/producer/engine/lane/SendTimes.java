// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.retry.SteadyClock;
import java.time.Duration;

/**
 * The time limits of a send, in nanoseconds.
 *
 * @param deadline from the arrival in its lane to its outcome
 * @param fixed whether the user set the deadline; otherwise a wait does not count while the lane
 *     gets confirms
 * @param firstTry the latest start of the first attempt. It leaves time to wait for the limit also
 *     if the deadline is hardly longer than the confirm timeout
 * @param overdue an attempt counts as failed after so long without a confirm of an earlier one
 * @param checkInterval how often these limits are checked
 */
record SendTimes(long deadline, boolean fixed, long firstTry, long overdue, long checkInterval) {
  private static final long LONGEST_INTERVAL = Duration.ofSeconds(1).toNanos();
  private static final long SHORTEST_INTERVAL = Duration.ofMillis(10).toNanos();

  static SendTimes of(ProducerSettings settings) {
    long deadline = SteadyClock.nanos(settings.deadline());
    long timeout = SteadyClock.nanos(settings.confirmTimeout());
    return new SendTimes(
        deadline,
        settings.deadlineFixed(),
        Math.max(settings.lastTryNanos(), deadline / 2),
        timeout + timeout / 2,
        Math.max(SHORTEST_INTERVAL, Math.min(LONGEST_INTERVAL, timeout / 4)));
  }
}
