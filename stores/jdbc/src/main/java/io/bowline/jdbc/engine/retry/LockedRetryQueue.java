// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.retrystore.RetryQueues.Wait;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@code bowline_retry_key} that this transaction has locked or is about to insert.
 * Changes take effect when {@link RetryQueueRows} saves it. Times are in milliseconds since 1970.
 */
final class LockedRetryQueue {
  final String id;
  final byte[] rowKey;
  long messageCount;

  /** The number of the first message; reads start here, and so pass no deleted rows. */
  long firstRowNumber = 1;

  long lastRowNumber;
  long firstStoredAtMillis;

  /** When the queue is due, or its lease ends; null if the queue is parked. */
  @Nullable Long dueAtMillis;

  /** The token of the queue's lease; null unless the queue is leased. */
  @Nullable Long leaseToken;

  String waitReason = "";

  LockedRetryQueue(String id) {
    this.id = id;
    this.rowKey = HexFormat.of().parseHex(id);
  }

  /**
   * Whether these are the first rows of the queue, at least one, and no row was removed from the
   * queue's middle.
   */
  boolean beginsWith(List<Long> rows) {
    return !rows.isEmpty()
        && rows.size() <= messageCount
        && messageCount == lastRowNumber - firstRowNumber + 1
        && IntStream.range(0, rows.size()).allMatch(i -> rows.get(i) == firstRowNumber + i);
  }

  boolean hasLeaseToken(long token) {
    return leaseToken != null && leaseToken == token;
  }

  boolean hasActiveLease(long nowMillis) {
    return leaseToken != null && dueAtMillis != null && dueAtMillis > nowMillis;
  }

  void lease(long newToken, Duration leaseDuration, long nowMillis) {
    leaseToken = newToken;
    dueAtMillis = millisAfter(nowMillis, leaseDuration);
  }

  void releaseAndScheduleOrPark(Wait wait, long nowMillis) {
    leaseToken = null;
    dueAtMillis = wait.delay().map(delay -> millisAfter(nowMillis, delay)).orElse(null);
    waitReason = wait.reason();
  }

  /** Adds a delay, rounded up to a millisecond, to a time in milliseconds. */
  private static long millisAfter(long nowMillis, Duration delay) {
    return nowMillis + delay.plusNanos(999_999).toMillis();
  }
}
