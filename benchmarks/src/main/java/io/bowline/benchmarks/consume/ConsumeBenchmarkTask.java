// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * The work of one consumer measurement: handle a number of messages of a topic as a group.
 * Thread-safe.
 */
final class ConsumeBenchmarkTask {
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
  ConsumeBenchmarkTask(Source topicAndGroup, long messageCount, Duration handlerDuration) {
    this.topicAndGroup = topicAndGroup;
    this.messageCount = messageCount;
    this.handlerDurationNanos = handlerDuration.toNanos();
  }

  /** Simulates the work on one message, and counts the message as handled. */
  void handleOneMessage() {
    if (handlerDurationNanos > 0) {
      PreciseWaiter.sleepUntil(System.nanoTime() + handlerDurationNanos);
    }
    handledCount.increment();
  }

  /**
   * Measures from the first message, after the group was joined, to the last one.
   *
   * @throws IllegalStateException if some messages do not arrive
   */
  MeasurementResult measure(Duration timeout) {
    awaitHandledCount(1, timeout);
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long before = handledCount.sum();
    awaitHandledCount(messageCount, timeout);
    return new MeasurementResult(Math.max(1, messageCount - before), meter.read());
  }

  private void awaitHandledCount(long wanted, Duration timeout) {
    if (!PreciseWaiter.awaitCondition(
        () -> handledCount.sum() >= wanted, CHECK_INTERVAL, timeout)) {
      throw new IllegalStateException(
          "%d of %d messages of %s were handled"
              .formatted(handledCount.sum(), messageCount, topicAndGroup));
    }
  }
}
