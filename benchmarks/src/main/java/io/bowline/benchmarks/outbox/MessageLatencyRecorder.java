// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/** The times at which each message of a round was committed and received. Thread-safe. */
final class MessageLatencyRecorder {
  private final AtomicLongArray committedAtNanos;
  private final AtomicLongArray arrivedAtNanos;
  private final CountDownLatch pendingArrivals;

  MessageLatencyRecorder(int messages) {
    this.committedAtNanos = new AtomicLongArray(messages);
    this.arrivedAtNanos = new AtomicLongArray(messages);
    this.pendingArrivals = new CountDownLatch(messages);
  }

  int messageCount() {
    return committedAtNanos.length();
  }

  void recordCommit(int message) {
    committedAtNanos.set(message, System.nanoTime());
  }

  /**
   * Records the arrival of a message; only the first one counts. Warm-up messages have negative
   * numbers and are ignored.
   */
  void recordArrival(int message) {
    if (message >= 0 && arrivedAtNanos.compareAndSet(message, 0, System.nanoTime())) {
      pendingArrivals.countDown();
    }
  }

  CountDownLatch pendingArrivals() {
    return pendingArrivals;
  }

  /**
   * Formats the median, the 95th and 99th percentile and the maximum of the delays, in
   * milliseconds.
   */
  String formatPercentiles() {
    // A message can arrive before its commit has returned.
    long[] all =
        IntStream.range(0, messageCount())
            .mapToLong(i -> Math.max(0, arrivedAtNanos.get(i) - committedAtNanos.get(i)))
            .sorted()
            .toArray();
    return String.format(
        Locale.ROOT,
        "%.1f | %.1f | %.1f | %.1f",
        percentileMillis(all, 0.5),
        percentileMillis(all, 0.95),
        percentileMillis(all, 0.99),
        all[all.length - 1] / 1e6);
  }

  private static double percentileMillis(long[] sorted, double fraction) {
    return sorted[(int) Math.ceil(fraction * sorted.length) - 1] / 1e6;
  }
}
