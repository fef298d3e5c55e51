// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.harness.Messages;
import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.Arrays;

/** One contestant's turn. */
final class Round {
  /** The limits of a round, which also limit the disk space. */
  private static final long MAX_MESSAGES = 20_000_000;

  private static final long MAX_BYTES = 2L << 30;
  private static final int LATENCIES = 1 << 20;

  private final Contestant contestant;
  private final Tally tally;
  private final byte[] body;
  private final Duration time;
  private long number;

  Round(Contestant contestant, Tally tally, int size, Duration time) {
    this.contestant = contestant;
    this.tally = tally;
    this.body = Messages.body(size);
    this.time = time;
  }

  /** Sends as fast as the window allows; ends when the last outcome is known. */
  Result pipelined(String topic) throws Exception {
    firstSend(topic);
    System.gc();
    long before = tally.outcomes();
    long most = Math.min(MAX_MESSAGES, MAX_BYTES / body.length);
    long sent = 0;
    Meter meter = new Meter();
    long end = System.nanoTime() + time.toNanos();
    while (sent < most && ((sent & 63) != 0 || System.nanoTime() < end)) {
      contestant.send(topic, Keys.of(number++), body);
      sent++;
    }
    contestant.sendCollected();
    tally.await(before + sent, Patience.limit());
    return new Result(new Turn(sent, meter.read()), new long[0]);
  }

  /** Waits for each confirm before the next send. */
  Result oneByOne(String topic) throws Exception {
    firstSend(topic);
    System.gc();
    long[] latencies = new long[LATENCIES];
    int sent = 0;
    Meter meter = new Meter();
    long now = System.nanoTime();
    long end = now + time.toNanos();
    while (now < end && sent < LATENCIES) {
      contestant.sendAndWait(topic, Keys.of(number++), body);
      long after = System.nanoTime();
      latencies[sent++] = after - now;
      now = after;
    }
    Meter.Usage usage = meter.read();
    long[] sorted = Arrays.copyOf(latencies, sent);
    Arrays.sort(sorted);
    return new Result(new Turn(sent, usage), sorted);
  }

  /** Sends one message first, because the first use of a topic has a cost of its own. */
  private void firstSend(String topic) throws Exception {
    contestant.sendAndWait(topic, Keys.of(number++), body);
  }

  /**
   * The result of a turn.
   *
   * @param latencies nanoseconds for each message in ascending order, if the sender waited for each
   */
  record Result(Turn turn, long[] latencies) {

    /** The latency within which this share of the messages was confirmed, in microseconds. */
    double latency(double share) {
      return latencies.length == 0 ? 0 : latencies[(int) (share * (latencies.length - 1))] / 1e3;
    }
  }
}
