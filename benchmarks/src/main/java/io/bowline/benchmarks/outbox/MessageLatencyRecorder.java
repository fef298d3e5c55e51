// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/** The times at which each message of a round was due, committed and received. Thread-safe. */
final class MessageLatencyRecorder {
  private final AtomicLongArray dueAtNanos;
  private final AtomicLongArray committedAtNanos;
  private final AtomicLongArray arrivedAtNanos;
  private final CountDownLatch pendingArrivals;

  MessageLatencyRecorder(int messages) {
    this.dueAtNanos = new AtomicLongArray(messages);
    this.committedAtNanos = new AtomicLongArray(messages);
    this.arrivedAtNanos = new AtomicLongArray(messages);
    this.pendingArrivals = new CountDownLatch(messages);
  }

  /** The moment from which a message's delay is measured. */
  enum MeasuredFrom {
    /** The delay is measured from when the commit returned. */
    COMMIT("its commit"),
    /** The delay is measured from the scheduled start of the transaction. */
    DUE("when it was due");

    private final String label;

    MeasuredFrom(String label) {
      this.label = label;
    }

    @Override
    public String toString() {
      return label;
    }
  }

  int messageCount() {
    return dueAtNanos.length();
  }

  void recordDueTime(int message, long nanos) {
    dueAtNanos.set(message, nanos);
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

  /** How many messages arrived before they were due. */
  long countEarlyArrivals() {
    return IntStream.range(0, messageCount())
        .filter(i -> arrivedAtNanos.get(i) - dueAtNanos.get(i) < 0)
        .count();
  }

  CountDownLatch pendingArrivals() {
    return pendingArrivals;
  }

  /** The sorted delays; a message that arrived before the commit had returned has no delay. */
  private static long[] sortedDelaysNanos(List<MessageLatencyRecorder> rounds, MeasuredFrom from) {
    return rounds.stream()
        .flatMapToLong(round -> Arrays.stream(round.delaysNanos(from)))
        .sorted()
        .toArray();
  }

  private long[] delaysNanos(MeasuredFrom from) {
    AtomicLongArray begun = from == MeasuredFrom.DUE ? dueAtNanos : committedAtNanos;
    long[] all = new long[messageCount()];
    for (int i = 0; i < all.length; i++) {
      all[i] = Math.max(0, arrivedAtNanos.get(i) - begun.get(i));
    }
    return all;
  }

  /**
   * Formats the median, the 95th and 99th percentile and the maximum of the delays, in
   * milliseconds.
   */
  static String formatPercentiles(List<MessageLatencyRecorder> rounds, MeasuredFrom from) {
    long[] all = sortedDelaysNanos(rounds, from);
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

  @Override
  public String toString() {
    return "from commit %s; from due %s"
        .formatted(
            formatPercentiles(List.of(this), MeasuredFrom.COMMIT),
            formatPercentiles(List.of(this), MeasuredFrom.DUE));
  }
}
