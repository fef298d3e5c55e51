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
 * Changes take effect when {@link KeyRows} saves it. Times are in milliseconds since 1970.
 */
final class LockedQueue {
  final String id;
  final byte[] key;
  long messages;

  /** The number of the first message; reads start here, and so pass no deleted rows. */
  long firstRow = 1;

  long lastRow;
  long firstStoredAt;

  /** When the queue is due, or its lease ends; null if the queue is parked. */
  @Nullable Long dueAt;

  /** The token of the queue's lease; null unless the queue is leased. */
  @Nullable Long token;

  String reason = "";

  LockedQueue(String id) {
    this.id = id;
    this.key = HexFormat.of().parseHex(id);
  }

  /**
   * Whether these are the first rows of the queue, at least one, and no row was removed from the
   * queue's middle.
   */
  boolean beginsWith(List<Long> rows) {
    return !rows.isEmpty()
        && rows.size() <= messages
        && messages == lastRow - firstRow + 1
        && IntStream.range(0, rows.size()).allMatch(i -> rows.get(i) == firstRow + i);
  }

  boolean hasToken(long wanted) {
    return token != null && token == wanted;
  }

  boolean isRunning(long now) {
    return token != null && dueAt != null && dueAt > now;
  }

  void lease(long newToken, Duration term, long now) {
    token = newToken;
    dueAt = after(now, term);
  }

  void release(Wait wait, long now) {
    token = null;
    dueAt = wait.delay().map(delay -> after(now, delay)).orElse(null);
    reason = wait.reason();
  }

  /** Adds a delay, rounded up to a millisecond, to a time in milliseconds. */
  private static long after(long now, Duration delay) {
    return now + delay.plusNanos(999_999).toMillis();
  }
}
