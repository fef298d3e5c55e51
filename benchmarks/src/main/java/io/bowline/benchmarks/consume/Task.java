// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.measure.Waits;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** The task of a reader: read a topic as a group. Thread-safe. */
final class Task {
  /** Short beside a turn, and long enough for the checks to take no processor from the reader. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);

  /** The topic and the group. */
  final Source source;

  /** How many messages there are. */
  final long messages;

  private final long workNanos;
  private final LongAdder handled = new LongAdder();

  /** The topic, which the group has not read yet. */
  record Source(String topic, String group) {}

  /**
   * A task.
   *
   * @param work how long a handler waits, as for a database; zero for none
   */
  Task(Source source, long messages, Duration work) {
    this.source = source;
    this.messages = messages;
    this.workNanos = work.toNanos();
  }

  /** The work on one message. */
  void handle() {
    if (workNanos > 0) {
      Waits.until(System.nanoTime() + workNanos);
    }
    handled.increment();
  }

  /**
   * Measures from the first message, after the group was joined, to the last one.
   *
   * @throws IllegalStateException if some messages do not arrive
   */
  Turn measure(Duration patience) {
    await(1, patience);
    Meter meter = new Meter();
    long before = handled.sum();
    await(messages, patience);
    return new Turn(Math.max(1, messages - before), meter.read());
  }

  private void await(long wanted, Duration patience) {
    if (!Waits.holds(() -> handled.sum() >= wanted, CHECK_INTERVAL, patience)) {
      throw new IllegalStateException(
          "%d of %d messages of %s were handled".formatted(handled.sum(), messages, source));
    }
  }
}
