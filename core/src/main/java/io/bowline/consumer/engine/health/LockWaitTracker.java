// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.util.Map;

/**
 * Tracks the messages that an inbox has postponed for a lock, and distinguishes a lock that stays
 * from a contested row: there, such messages succeed now and then. Messages are remembered by their
 * ids, since they leave the memory for a redelivery or the retry store. Thread-safe.
 */
final class LockWaitTracker {
  /** Waits are reported if they have gone on for this long, and none of them has ended. */
  private static final long REPORT_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  /** A message is reported after this time in any case, since the others may need another row. */
  private static final long REPORT_DESPITE_PROGRESS_AFTER_NANOS = Duration.ofMinutes(10).toNanos();

  /** The usual time of a call that waits for a lock is shorter than this. */
  private static final long MAX_CALL_NANOS = Duration.ofMinutes(2).toNanos();

  private static final int MAX_MESSAGES = 10_000;

  /** A message that has not been postponed again for this long may be with another member. */
  private final long overdueAfterNanos;

  private final Map<String, Wait> waitsByMessageId = new BoundedMap<>(MAX_MESSAGES);
  private volatile boolean hasWaits;
  private long noProgressSinceNanos;
  private long lastPostponedNanos;

  private record Wait(long firstNanos, long lastNanos) {}

  LockWaitTracker(Duration longestBackoff) {
    this.overdueAfterNanos = MAX_CALL_NANOS + SteadyClock.nanos(longestBackoff);
  }

  /** Whether any message is tracked. It takes no lock. */
  boolean hasWaits() {
    return hasWaits;
  }

  synchronized void recordPostponement(String messageId, long nowNanos) {
    forgetAllIfOverdue(nowNanos);
    if (!hasWaits) {
      noProgressSinceNanos = nowNanos;
    }
    Wait before = waitsByMessageId.get(messageId);
    waitsByMessageId.put(
        messageId, new Wait(before == null ? nowNanos : before.firstNanos, nowNanos));
    lastPostponedNanos = nowNanos;
    hasWaits = true;
  }

  /** A message has succeeded, which is progress if it had waited for a lock. */
  synchronized void recordSuccess(String messageId, long nowNanos) {
    if (waitsByMessageId.remove(messageId) != null) {
      noProgressSinceNanos = nowNanos;
      hasWaits = !waitsByMessageId.isEmpty();
    }
    forgetAllIfOverdue(nowNanos);
  }

  private void forgetAllIfOverdue(long nowNanos) {
    if (hasWaits && nowNanos - lastPostponedNanos > overdueAfterNanos) {
      waitsByMessageId.clear();
      hasWaits = false;
    }
  }

  /** How many messages were recently postponed for a lock that stays. */
  synchronized int countBlockedMessages(long nowNanos) {
    boolean noProgress = lastPostponedNanos - noProgressSinceNanos >= REPORT_AFTER_NANOS;
    return (int)
        waitsByMessageId.values().stream()
            .filter(wait -> nowNanos - wait.lastNanos <= overdueAfterNanos)
            .filter(wait ->
                noProgress
                    || wait.lastNanos - wait.firstNanos >= REPORT_DESPITE_PROGRESS_AFTER_NANOS)
            .count();
  }
}
