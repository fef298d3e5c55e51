// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.measure.Waits;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * The work of one consumer measurement: handle a number of messages of a topic as a group.
 * Thread-safe.
 */
final class Task {
  /**
   * How often progress is checked. The interval is short compared with a measurement, but long
   * enough to take no processor time from the reader.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);

  final Source topicAndGroup;

  /** How many messages the reader must handle. */
  final long messageCount;

  private final long handlerDurationNanos;
  private final LongAdder handledCount = new LongAdder();

  /** A topic, and a group that has not read it yet. */
  record Source(String topic, String group) {}

  /**
   * Creates the task of handling this many messages.
   *
   * @param handlerDuration how long a handler waits, as for a database; zero for none
   */
  Task(Source topicAndGroup, long messageCount, Duration handlerDuration) {
    this.topicAndGroup = topicAndGroup;
    this.messageCount = messageCount;
    this.handlerDurationNanos = handlerDuration.toNanos();
  }

  /** Simulates the work on one message, and counts the message as handled. */
  void handleOneMessage() {
    if (handlerDurationNanos > 0) {
      Waits.sleepUntil(System.nanoTime() + handlerDurationNanos);
    }
    handledCount.increment();
  }

  /**
   * Measures from the first message, after the group was joined, to the last one.
   *
   * @throws IllegalStateException if some messages do not arrive
   */
  Turn measure(Duration timeout) {
    awaitHandledCount(1, timeout);
    Meter meter = new Meter();
    long before = handledCount.sum();
    awaitHandledCount(messageCount, timeout);
    return new Turn(Math.max(1, messageCount - before), meter.read());
  }

  private void awaitHandledCount(long wanted, Duration timeout) {
    if (!Waits.awaitCondition(() -> handledCount.sum() >= wanted, CHECK_INTERVAL, timeout)) {
      throw new IllegalStateException(
          "%d of %d messages of %s were handled"
              .formatted(handledCount.sum(), messageCount, topicAndGroup));
    }
  }
}
