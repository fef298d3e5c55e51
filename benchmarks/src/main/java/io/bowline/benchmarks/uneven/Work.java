// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.uneven.Traffic.Kind;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The handler of a turn: it waits 5 ms, or throws for the failing key. Thread-safe. */
final class Work implements Consumer<byte[]> {
  private static final long WORK_NANOS = Duration.ofMillis(5).toNanos();
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(1);

  private final Predicate<byte[]> counts;
  private final LongAdder counted = new LongAdder();
  private volatile boolean over;

  /**
   * @param counts is called after the work on a message: whether that is counted
   */
  Work(Predicate<byte[]> counts) {
    this.counts = counts;
  }

  @Override
  public void accept(byte[] body) {
    if (over) {
      return;
    }
    if (Kind.of(body) == Kind.FAILING) {
      throw new IllegalStateException("This key always fails");
    }
    Waits.until(System.nanoTime() + WORK_NANOS);
    if (counts.test(body)) {
      counted.increment();
    }
  }

  /** From now on handlers return at once, so that a consumer closes quickly. */
  void end() {
    over = true;
  }

  /** Measures from the first counted message to this many. */
  Turn until(long messages) {
    require(1);
    Meter meter = new Meter();
    long before = counted.sum();
    require(messages);
    return new Turn(Math.max(1, messages - before), meter.read());
  }

  /** Measures for this time, after a quarter of it for the start. A stalled consumer has 0. */
  Turn during(Duration time) {
    await(1, time.multipliedBy(4));
    Waits.until(System.nanoTime() + time.toNanos() / 4);
    Meter meter = new Meter();
    long before = counted.sum();
    Waits.until(System.nanoTime() + time.toNanos());
    return new Turn(counted.sum() - before, meter.read());
  }

  private void require(long messages) {
    if (!await(messages, Patience.limit())) {
      throw new IllegalStateException(counted.sum() + " of " + messages + " messages were handled");
    }
  }

  /** Whether this many were counted in time. */
  boolean await(long messages, Duration longest) {
    return Waits.holds(() -> counted.sum() >= messages, CHECK_INTERVAL, longest);
  }
}
