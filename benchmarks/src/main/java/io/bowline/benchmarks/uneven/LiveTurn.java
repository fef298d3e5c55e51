// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.uneven.Traffic.Kind;
import io.bowline.benchmarks.uneven.UnevenFixture.Peer;
import io.bowline.benchmarks.uneven.UnevenFixture.Source;
import io.bowline.producer.Order;
import io.bowline.producer.ReliableProducer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * Sends on a schedule while a consumer runs, and measures the time from when a message was due to
 * the end of its handler, in the lanes that the failing key does not have.
 */
final class LiveTurn {
  /** The traffic with the failing key, in messages per second. */
  static final int RATE = 1_500;

  private static final Duration SETTLING = Duration.ofSeconds(2);

  private final UnevenFixture fixture;
  private final Traffic live;
  private final Duration time;
  private final AtomicLongArray handled;

  LiveTurn(UnevenFixture fixture, int size, Duration time, boolean failing) {
    this.fixture = fixture;
    this.time = time.plus(SETTLING);
    this.live = Traffic.even((int) (RATE * this.time.toMillis() / 1_000), size, failing);
    this.handled = new AtomicLongArray(live.keys().size());
  }

  /**
   * The 99th percentile in milliseconds, without the first 2 s. A message that is not handled in
   * the end counts with the time that it has waited by then.
   */
  double percentile(Peer peer, Traffic backlog) throws Exception {
    Source source = fixture.source(backlog, true);
    Work work = new Work(this::handled);
    int[] measured =
        IntStream.range(0, handled.length())
            .filter(i -> Kind.of(live.keys().get(i)) == Kind.OTHER_LANE)
            .toArray();
    AutoCloseable consumer = peer.opener().open(source, work);
    try (consumer;
        ReliableProducer producer =
            fixture.bowline().producer("live").order(Order.PIPELINED).open()) {
      producer.send(live.message(source.topic(), measured[0])).join();
      work.await(1, time.multipliedBy(2)); // the consumer has joined its group
      long start = System.nanoTime();
      for (int i = measured[0] + 1; i < handled.length(); i++) {
        Waits.until(start + due(i));
        var unused = producer.send(live.message(source.topic(), i));
      }
      work.await(measured.length, time);
      long end = System.nanoTime();
      work.end();
      long[] delays =
          IntStream.of(measured)
              .filter(i -> due(i) >= SETTLING.toNanos())
              .mapToLong(i -> (handled.get(i) == 0 ? end : handled.get(i)) - start - due(i))
              .sorted()
              .toArray();
      return delays[(int) Math.ceil(0.99 * delays.length) - 1] / 1e6;
    }
  }

  private long due(int number) {
    return time.toNanos() * number / handled.length();
  }

  private boolean handled(byte[] body) {
    return Kind.of(body) == Kind.OTHER_LANE
        && handled.compareAndSet(Traffic.number(body), 0, System.nanoTime());
  }
}
