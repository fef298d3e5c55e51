// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.uneven.BenchmarkTraffic.KeyKind;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The handler of one measurement: it waits 5 ms, or throws for the failing key. Thread-safe. */
final class SimulatedWorkHandler implements Consumer<byte[]> {
  private static final long WORK_NANOS = Duration.ofMillis(5).toNanos();
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(1);

  private final Predicate<byte[]> isCounted;
  private final LongAdder countedMessages = new LongAdder();
  private volatile boolean measurementEnded;

  /**
   * @param isCounted is called after the work on a message: whether that is counted
   */
  SimulatedWorkHandler(Predicate<byte[]> isCounted) {
    this.isCounted = isCounted;
  }

  @Override
  public void accept(byte[] body) {
    if (measurementEnded) {
      return;
    }
    if (KeyKind.of(body) == KeyKind.FAILING) {
      throw new IllegalStateException("This key always fails");
    }
    PreciseWaiter.sleepUntil(System.nanoTime() + WORK_NANOS);
    if (isCounted.test(body)) {
      countedMessages.increment();
    }
  }

  /** From now on handlers return at once, so that a consumer closes quickly. */
  void endMeasurement() {
    measurementEnded = true;
  }

  /** Measures from the first counted message to this many. */
  MeasurementResult measureUntilCount(long messages) {
    awaitCountOrFail(1);
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long before = countedMessages.sum();
    awaitCountOrFail(messages);
    return new MeasurementResult(Math.max(1, messages - before), meter.read());
  }

  /**
   * Measures the throughput for the given time, after a quarter of that time for warming up. A
   * stalled consumer counts 0 messages.
   */
  MeasurementResult measureFor(Duration time) {
    awaitCount(1, time.multipliedBy(4));
    PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos() / 4);
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long before = countedMessages.sum();
    PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos());
    return new MeasurementResult(countedMessages.sum() - before, meter.read());
  }

  private void awaitCountOrFail(long messages) {
    if (!awaitCount(messages, Patience.limit())) {
      throw new IllegalStateException(
          countedMessages.sum() + " of " + messages + " messages were handled");
    }
  }

  /** Waits until the given number of messages is counted, and returns false on timeout. */
  boolean awaitCount(long messages, Duration timeout) {
    return PreciseWaiter.awaitCondition(
        () -> countedMessages.sum() >= messages, CHECK_INTERVAL, timeout);
  }
}
