// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.uneven.BenchmarkTraffic.KeyKind;
import io.bowline.benchmarks.uneven.UnevenLoadFixture.NamedConsumer;
import io.bowline.benchmarks.uneven.UnevenLoadFixture.TopicWithGroup;
import io.bowline.producer.Order;
import io.bowline.producer.ReliableProducer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * Sends on a schedule while a consumer runs, and measures the time from when a message was due to
 * the end of its handler, in the lanes that the failing key does not have.
 */
final class HealthyLaneLatencyMeasurement {
  /** The send rate in messages per second, including the messages of the failing key. */
  static final int MESSAGES_PER_SECOND = 1_500;

  private static final Duration WARM_UP_TIME = Duration.ofSeconds(2);

  private final UnevenLoadFixture fixture;
  private final BenchmarkTraffic liveTraffic;
  private final Duration durationWithWarmUp;
  private final AtomicLongArray handledAtNanos;

  HealthyLaneLatencyMeasurement(
      UnevenLoadFixture fixture, int size, Duration durationWithWarmUp, boolean failing) {
    this.fixture = fixture;
    this.durationWithWarmUp = durationWithWarmUp.plus(WARM_UP_TIME);
    this.liveTraffic =
        BenchmarkTraffic.evenlySpread(
            (int) (MESSAGES_PER_SECOND * this.durationWithWarmUp.toMillis() / 1_000),
            size,
            failing);
    this.handledAtNanos = new AtomicLongArray(liveTraffic.keys().size());
  }

  /**
   * The 99th percentile in milliseconds, without the first 2 s. A message that is not handled in
   * the end counts with the time that it has waited by then.
   */
  double measureP99Millis(NamedConsumer peer, BenchmarkTraffic backlog) throws Exception {
    TopicWithGroup source = fixture.prepareBacklog(backlog, true);
    SimulatedWorkHandler work = new SimulatedWorkHandler(this::recordIfMeasured);
    int[] measured =
        IntStream.range(0, handledAtNanos.length())
            .filter(i -> KeyKind.of(liveTraffic.keys().get(i)) == KeyKind.OTHER_LANE)
            .toArray();
    AutoCloseable consumer = peer.opener().open(source, work);
    try (consumer;
        ReliableProducer producer =
            fixture.bowline().producer("live").order(Order.PIPELINED).open()) {
      producer.send(liveTraffic.message(source.topic(), measured[0])).join();
      work.awaitCount(1, durationWithWarmUp.multipliedBy(2)); // the consumer has joined its group
      long start = System.nanoTime();
      for (int i = measured[0] + 1; i < handledAtNanos.length(); i++) {
        PreciseWaiter.sleepUntil(start + dueOffsetNanos(i));
        var unused = producer.send(liveTraffic.message(source.topic(), i));
      }
      work.awaitCount(measured.length, durationWithWarmUp);
      long end = System.nanoTime();
      work.endMeasurement();
      long[] delays =
          IntStream.of(measured)
              .filter(i -> dueOffsetNanos(i) >= WARM_UP_TIME.toNanos())
              .mapToLong(
                  i ->
                      (handledAtNanos.get(i) == 0 ? end : handledAtNanos.get(i))
                          - start
                          - dueOffsetNanos(i))
              .sorted()
              .toArray();
      return delays[(int) Math.ceil(0.99 * delays.length) - 1] / 1e6;
    }
  }

  private long dueOffsetNanos(int number) {
    return durationWithWarmUp.toNanos() * number / handledAtNanos.length();
  }

  private boolean recordIfMeasured(byte[] body) {
    return KeyKind.of(body) == KeyKind.OTHER_LANE
        && handledAtNanos.compareAndSet(
            BenchmarkTraffic.readMessageNumber(body), 0, System.nanoTime());
  }
}
