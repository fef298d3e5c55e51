// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.send.ProducerMeasurement.Result;
import io.bowline.benchmarks.send.SendBenchmarkFixture.Comparison;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Results as Markdown: medians, and ratios to the baseline of the same round. */
record ProducerResultTable(Comparison comparison) {
  private static final String PIPELINED_HEADER =
      """
      | body | who | confirmed/s | ratio (least to most) | CPU us | added | garbage B | added |
      |--:|---|--:|--:|--:|--:|--:|--:|
      """;
  private static final String ONE_BY_ONE_HEADER =
      """
      | body | who | confirmed/s | ratio (least to most) | median us | 99 % us | CPU us | garbage B |
      |--:|---|--:|--:|--:|--:|--:|--:|
      """;

  String header() {
    return comparison.awaitsEachConfirm() ? ONE_BY_ONE_HEADER : PIPELINED_HEADER;
  }

  /** One line for each contestant. */
  String formatRows(int bodyBytes, Map<String, List<Result>> results) {
    StringBuilder lines = new StringBuilder();
    for (NamedContestant<ProducerUnderTest.Opener> entry : comparison.contestants()) {
      List<Result> own = Objects.requireNonNull(results.get(entry.name()));
      List<Result> yardstick = Objects.requireNonNull(results.get(entry.baselineName()));
      lines.append(
          comparison.awaitsEachConfirm()
              ? formatOneByOneRow(bodyBytes, entry, own, yardstick)
              : formatPipelinedRow(bodyBytes, entry, own, yardstick));
    }
    return lines.toString();
  }

  private static String formatPipelinedRow(
      int size,
      NamedContestant<ProducerUnderTest.Opener> entry,
      List<Result> results,
      List<Result> baseline) {
    List<MeasurementResult> turns = toMeasurements(results);
    List<MeasurementResult> others = toMeasurements(baseline);
    return formatRow(
        size,
        entry.name(),
        "%,.0f".formatted(MedianCalculator.of(turns, MeasurementResult::messagesPerSecond)),
        MedianCalculator.formatRateRatios(turns, others),
        "%.2f".formatted(MedianCalculator.of(turns, MeasurementResult::cpuMicrosPerMessage)),
        "%+.2f"
            .formatted(
                MedianCalculator.of(turns, MeasurementResult::cpuMicrosPerMessage)
                    - MedianCalculator.of(others, MeasurementResult::cpuMicrosPerMessage)),
        "%,.0f".formatted(MedianCalculator.of(turns, MeasurementResult::allocatedBytesPerMessage)),
        "%+,.0f"
            .formatted(
                MedianCalculator.of(turns, MeasurementResult::allocatedBytesPerMessage)
                    - MedianCalculator.of(others, MeasurementResult::allocatedBytesPerMessage)));
  }

  private static String formatOneByOneRow(
      int size,
      NamedContestant<ProducerUnderTest.Opener> entry,
      List<Result> results,
      List<Result> baseline) {
    List<MeasurementResult> turns = toMeasurements(results);
    return formatRow(
        size,
        entry.name(),
        "%,.0f".formatted(MedianCalculator.of(turns, MeasurementResult::messagesPerSecond)),
        MedianCalculator.formatRateRatios(turns, toMeasurements(baseline)),
        "%,.0f".formatted(MedianCalculator.of(results, result -> result.percentileMicros(0.5))),
        "%,.0f".formatted(MedianCalculator.of(results, result -> result.percentileMicros(0.99))),
        "%.1f".formatted(MedianCalculator.of(turns, MeasurementResult::cpuMicrosPerMessage)),
        "%,.0f".formatted(MedianCalculator.of(turns, MeasurementResult::allocatedBytesPerMessage)));
  }

  private static List<MeasurementResult> toMeasurements(List<Result> results) {
    return results.stream().map(Result::throughput).toList();
  }

  private static String formatRow(int bodyBytes, String name, String... cells) {
    return "| %,d | %s | %s |%n".formatted(bodyBytes, name, String.join(" | ", cells));
  }
}
