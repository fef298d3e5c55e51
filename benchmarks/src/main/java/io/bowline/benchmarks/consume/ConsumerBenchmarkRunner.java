// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.consume.ConsumeBenchmarkFixture.Comparison;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.testkit.Patience;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Measures consumers, and prints their tables as Markdown. */
public record ConsumerBenchmarkRunner(BenchmarkOptions options, PrintStream out) {
  private static final Duration READ_TIMEOUT = Patience.limit().multipliedBy(2);
  private static final String TABLE_HEADER =
      """
      | body | who | handled/s | ratio (least to most) | CPU us | garbage B |
      |--:|---|--:|--:|--:|--:|
      """;

  /** Measures the selected consumers on one broker, and prints their tables. */
  public void run(String broker) throws Exception {
    try (ConsumeBenchmarkFixture fixture = openFixture(broker)) {
      out.printf("%n## Consuming: %s%n", fixture.title());
      for (Comparison discipline : fixture.comparisons()) {
        List<NamedContestant<ConsumerUnderTest.Opener>> chosen =
            options.selectContestants(discipline.name(), discipline.contestants());
        if (!chosen.isEmpty()) {
          measureAndPrintTable(fixture, discipline, chosen);
        }
      }
    }
  }

  private static ConsumeBenchmarkFixture openFixture(String broker) throws Exception {
    return switch (broker) {
      case "kafka" -> new KafkaConsumeFixture();
      case "rabbitmq" -> new RabbitConsumeFixture();
      case "rocketmq" -> new RocketConsumeFixture();
      default -> throw new IllegalArgumentException("Nothing to be read from " + broker);
    };
  }

  private void measureAndPrintTable(
      ConsumeBenchmarkFixture fixture,
      Comparison comparison,
      List<NamedContestant<ConsumerUnderTest.Opener>> entries)
      throws Exception {
    StringBuilder lines = new StringBuilder();
    for (int size : options.bodySizes()) {
      System.err.printf("%s, %,d bytes%n", comparison.name(), size);
      Map<String, List<MeasurementResult>> turns =
          BenchmarkRoundRunner.measureAll(
              options,
              entries,
              one -> one.name(),
              (entry, round) ->
                  measureOnce(fixture, comparison, entry, size)
                      .printProgress(options, round, entry.name()));
      entries.forEach(entry -> lines.append(formatTableRow(size, entry, turns)));
    }
    out.printf("%n### %s%n%n%s%s", comparison.name(), TABLE_HEADER, lines);
    out.flush();
  }

  private MeasurementResult measureOnce(
      ConsumeBenchmarkFixture fixture,
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> entry,
      int bodyBytes)
      throws Exception {
    PreloadedMessages fill =
        PreloadedMessages.of(comparison, bodyBytes, options.measurementDuration());
    ConsumeBenchmarkTask.Source source = fixture.prepareMessages(comparison, entry, fill);
    ConsumeBenchmarkTask task =
        new ConsumeBenchmarkTask(source, fill.messageCount(), comparison.handlerDuration());
    System.gc();
    ConsumerUnderTest reader = entry.implementation().open(task);
    try {
      return task.measure(READ_TIMEOUT);
    } finally {
      reader.close();
    }
  }

  private static String formatTableRow(
      int bodyBytes,
      NamedContestant<ConsumerUnderTest.Opener> entry,
      Map<String, List<MeasurementResult>> turns) {
    List<MeasurementResult> own = Objects.requireNonNull(turns.get(entry.name()));
    List<MeasurementResult> yardstick = Objects.requireNonNull(turns.get(entry.baselineName()));
    return "| %,d | %s | %,.0f | %s | %.2f | %,.0f |%n"
        .formatted(
            bodyBytes,
            entry.name(),
            MedianCalculator.of(own, MeasurementResult::messagesPerSecond),
            MedianCalculator.formatRateRatios(own, yardstick),
            MedianCalculator.of(own, MeasurementResult::cpuMicrosPerMessage),
            MedianCalculator.of(own, MeasurementResult::allocatedBytesPerMessage));
  }
}
