// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.uneven.BenchmarkTraffic.KeyKind;
import io.bowline.benchmarks.uneven.UnevenLoadFixture.NamedConsumer;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/** Measures consumers under uneven traffic on one broker, and prints a table for each scenario. */
record UnevenLoadConsumerScenario(
    BenchmarkOptions options, PrintStream out, UnevenLoadFixture fixture, int bodyBytes) {
  /**
   * The backlog for each second of a measurement. It is more than 64 handlers can finish, even with
   * the time for the start.
   */
  private static final int BACKLOG_PER_SECOND = 20_000;

  /**
   * The Zipf-distributed messages for each second of a measurement. The hottest key needs half a
   * second for its part of them.
   */
  private static final int ZIPF_PER_SECOND = 2_000;

  /** More messages of the failing key than a consumer keeps in memory for one lane. */
  private static final int FAILING_KEY_BACKLOG = 12_000;

  private record Rate(MeasurementResult throughput) {
    @Override
    public String toString() {
      return "%,.0f msg/s %.1f us"
          .formatted(throughput.messagesPerSecond(), throughput.cpuMicrosPerMessage());
    }
  }

  /** A measurement without the failing key, and with it. */
  private record Pair(double without, double with) {}

  void run() throws Exception {
    out.printf("%n## Uneven traffic, %,d bytes: %s%n", bodyBytes, fixture.title());
    BenchmarkTraffic runs =
        BenchmarkTraffic.groupedByKey(messagesPerMeasurement(BACKLOG_PER_SECOND), bodyBytes);
    measureAndPrintRates(
        "runs of 250 messages per key", peer -> measureRate(peer, runs, body -> true));
    BenchmarkTraffic zipf =
        BenchmarkTraffic.zipf(messagesPerMeasurement(ZIPF_PER_SECOND), bodyBytes);
    measureAndPrintRates(
        "Zipf-distributed keys",
        peer ->
            measureOnce(
                peer, zipf, body -> true, work -> work.measureUntilCount(zipf.keys().size())));
    BenchmarkTraffic even =
        BenchmarkTraffic.evenlySpread(messagesPerMeasurement(BACKLOG_PER_SECOND), bodyBytes, false);
    BenchmarkTraffic failing =
        BenchmarkTraffic.evenlySpread(messagesPerMeasurement(BACKLOG_PER_SECOND), bodyBytes, true)
            .withFailingMessagesFirst(FAILING_KEY_BACKLOG);
    measureAndPrintPairs(
        "one key fails: handled/s in the other lanes",
        "%,.0f",
        peer -> new Pair(measureOtherLanesRate(peer, even), measureOtherLanesRate(peer, failing)));
    measureAndPrintPairs(
        "one key fails: 99th percentile of latency in the other lanes, ms",
        "%,.1f",
        peer -> new Pair(measureP99Millis(peer, false), measureP99Millis(peer, true)));
  }

  private int messagesPerMeasurement(int perSecond) {
    return (int) Math.max(100, perSecond * options.measurementDuration().toMillis() / 1_000);
  }

  private double measureOtherLanesRate(NamedConsumer peer, BenchmarkTraffic backlog)
      throws Exception {
    return measureRate(peer, backlog, body -> KeyKind.of(body) == KeyKind.OTHER_LANE)
        .throughput
        .messagesPerSecond();
  }

  private double measureP99Millis(NamedConsumer peer, boolean failing) throws Exception {
    BenchmarkTraffic backlog =
        BenchmarkTraffic.evenlySpread(0, bodyBytes, false)
            .withFailingMessagesFirst(failing ? FAILING_KEY_BACKLOG : 0);
    return new HealthyLaneLatencyMeasurement(
            fixture, bodyBytes, options.measurementDuration(), failing)
        .measureP99Millis(peer, backlog);
  }

  private Rate measureRate(
      NamedConsumer peer, BenchmarkTraffic backlog, Predicate<byte[]> isCounted) throws Exception {
    return measureOnce(
        peer, backlog, isCounted, work -> work.measureFor(options.measurementDuration()));
  }

  private Rate measureOnce(
      NamedConsumer peer,
      BenchmarkTraffic backlog,
      Predicate<byte[]> isCounted,
      Function<SimulatedWorkHandler, MeasurementResult> measure)
      throws Exception {
    UnevenLoadFixture.TopicWithGroup source = fixture.prepareBacklog(backlog, false);
    SimulatedWorkHandler work = new SimulatedWorkHandler(isCounted);
    System.gc();
    AutoCloseable consumer = peer.opener().open(source, work);
    try {
      return new Rate(measure.apply(work));
    } finally {
      work.endMeasurement();
      consumer.close();
    }
  }

  private interface ConsumerMeasurer<T> {
    T measure(NamedConsumer peer) throws Exception;
  }

  private <T> Map<String, List<T>> measureAllRounds(String scenario, ConsumerMeasurer<T> measurer)
      throws Exception {
    List<NamedConsumer> peers =
        fixture.consumersUnderTest().stream()
            .filter(peer -> options.isSelected(scenario, peer.name()))
            .toList();
    return BenchmarkRoundRunner.measureAll(
        options,
        peers,
        NamedConsumer::name,
        (peer, round) -> {
          T result = measurer.measure(peer);
          String label = round < 0 ? "warm-up" : "round " + (round + 1);
          System.err.printf("  %s, %-8s %-33s %s%n", scenario, label, peer.name(), result);
          return result;
        });
  }

  private void measureAndPrintRates(String scenario, ConsumerMeasurer<Rate> measurer)
      throws Exception {
    Map<String, List<Rate>> rates = measureAllRounds(scenario, measurer);
    printTableHeader(rates, scenario, "handled/s | ratio (least to most) | CPU us");
    rates.forEach(
        (name, own) ->
            out.printf(
                "| %s | %,.0f | %s | %.1f |%n",
                name,
                MedianCalculator.of(toMeasurements(own), MeasurementResult::messagesPerSecond),
                MedianCalculator.formatRateRatios(
                    toMeasurements(own),
                    toMeasurements(
                        rates.getOrDefault(UnevenLoadFixture.PLAIN_CONSUMER_LABEL, own))),
                MedianCalculator.of(toMeasurements(own), MeasurementResult::cpuMicrosPerMessage)));
  }

  private static List<MeasurementResult> toMeasurements(List<Rate> rates) {
    return rates.stream().map(Rate::throughput).toList();
  }

  private void measureAndPrintPairs(String scenario, String format, ConsumerMeasurer<Pair> measurer)
      throws Exception {
    Map<String, List<Pair>> pairs = measureAllRounds(scenario, measurer);
    printTableHeader(pairs, scenario, "without the key | with it | ratio");
    pairs.forEach(
        (name, own) ->
            out.printf(
                "| %s | %s | %s | %.2f |%n",
                name,
                format.formatted(MedianCalculator.of(own, Pair::without)),
                format.formatted(MedianCalculator.of(own, Pair::with)),
                MedianCalculator.of(own, Pair::with) / MedianCalculator.of(own, Pair::without)));
  }

  private void printTableHeader(Map<String, ?> results, String scenario, String columns) {
    if (!results.isEmpty()) {
      out.printf("%n### %s%n%n| who | %s |%n|---|--:|--:|--:|%n", scenario, columns);
    }
  }
}
