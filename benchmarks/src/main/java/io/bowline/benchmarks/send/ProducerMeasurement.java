// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.Arrays;

/** One timed measurement of one producer. */
final class ProducerMeasurement {
  /**
   * The most messages of one measurement. Together with the limit on bytes, it bounds the broker's
   * disk space.
   */
  private static final long MAX_MESSAGES = 20_000_000;

  private static final long MAX_BYTES = 2L << 30;
  private static final int MAX_LATENCY_SAMPLES = 1 << 20;

  private final ProducerUnderTest producer;
  private final SendOutcomeCounter outcomeCounter;
  private final byte[] body;
  private final Duration duration;
  private long nextMessageNumber;

  ProducerMeasurement(
      ProducerUnderTest producer, SendOutcomeCounter outcomeCounter, int size, Duration duration) {
    this.producer = producer;
    this.outcomeCounter = outcomeCounter;
    this.body = BenchmarkMessages.body(size);
    this.duration = duration;
  }

  /** Sends as fast as the window allows; ends when the last outcome is known. */
  Result measurePipelined(String topic) throws Exception {
    sendWarmUpMessage(topic);
    System.gc();
    long before = outcomeCounter.outcomeCount();
    long most = Math.min(MAX_MESSAGES, MAX_BYTES / body.length);
    long sent = 0;
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long end = System.nanoTime() + duration.toNanos();
    while (sent < most && ((sent & 63) != 0 || System.nanoTime() < end)) {
      producer.send(topic, PregeneratedKeys.of(nextMessageNumber++), body);
      sent++;
    }
    producer.sendCollected();
    outcomeCounter.awaitAllConfirmed(before + sent, Patience.limit());
    return new Result(new MeasurementResult(sent, meter.read()), new long[0]);
  }

  /** Waits for each confirm before the next send. */
  Result measureOneByOne(String topic) throws Exception {
    sendWarmUpMessage(topic);
    System.gc();
    long[] latencies = new long[MAX_LATENCY_SAMPLES];
    int sent = 0;
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long now = System.nanoTime();
    long end = now + duration.toNanos();
    while (now < end && sent < MAX_LATENCY_SAMPLES) {
      producer.sendAndWait(topic, PregeneratedKeys.of(nextMessageNumber++), body);
      long after = System.nanoTime();
      latencies[sent++] = after - now;
      now = after;
    }
    ResourceUsageMeter.Usage usage = meter.read();
    long[] sorted = Arrays.copyOf(latencies, sent);
    Arrays.sort(sorted);
    return new Result(new MeasurementResult(sent, usage), sorted);
  }

  /** Sends one message first, because the first use of a topic has a cost of its own. */
  private void sendWarmUpMessage(String topic) throws Exception {
    producer.sendAndWait(topic, PregeneratedKeys.of(nextMessageNumber++), body);
  }

  /**
   * The result of one timed measurement.
   *
   * @param sortedLatenciesNanos nanoseconds for each message in ascending order, if the sender
   *     waited for each
   */
  record Result(MeasurementResult throughput, long[] sortedLatenciesNanos) {

    /** The latency within which this share of the messages was confirmed, in microseconds. */
    double percentileMicros(double fraction) {
      return sortedLatenciesNanos.length == 0
          ? 0
          : sortedLatenciesNanos[(int) (fraction * (sortedLatenciesNanos.length - 1))] / 1e3;
    }
  }
}
