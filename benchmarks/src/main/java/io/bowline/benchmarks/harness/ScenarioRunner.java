// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.NamedContestant;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Runs scenarios, and prints a table for each as Markdown. */
public final class ScenarioRunner {
  private static final String TABLE_HEADER =
      """
      | who | %s | ratio (least to most) | CPU us | garbage B |
      |---|--:|--:|--:|--:|
      """;

  private final BenchmarkOptions options;
  private final PrintStream out;
  private final String rateUnit;

  /**
   * @param rateUnit the counted unit, such as {@code effects/s}
   */
  public ScenarioRunner(BenchmarkOptions options, PrintStream out, String rateUnit) {
    this.options = options;
    this.out = out;
    this.rateUnit = rateUnit;
  }

  /** Opens a scenario. */
  @FunctionalInterface
  public interface Opener {

    BenchmarkScenario open() throws Exception;
  }

  /** Opens a scenario, runs it and closes it. */
  public void runScenario(Opener opener) throws Exception {
    try (BenchmarkScenario scenario = opener.open()) {
      measureAndPrintTable(scenario);
    }
  }

  private void measureAndPrintTable(BenchmarkScenario scenario) throws Exception {
    List<NamedContestant<BenchmarkScenario.Measurer>> chosen =
        options.selectContestants(scenario.title(), scenario.contestants());
    if (chosen.isEmpty()) {
      return;
    }
    System.err.println(scenario.title());
    Map<String, List<MeasurementResult>> turns =
        BenchmarkRoundRunner.measureAll(options, chosen, one -> one.name(), this::measureOnce);
    out.printf("%n### %s%n%n%s", scenario.title(), TABLE_HEADER.formatted(rateUnit));
    chosen.forEach(entry -> out.print(formatTableRow(entry, turns)));
    out.flush();
  }

  private MeasurementResult measureOnce(
      NamedContestant<BenchmarkScenario.Measurer> entry, int round) throws Exception {
    System.gc();
    return entry
        .implementation()
        .measureOnce(options.measurementDuration())
        .printProgress(options, round, entry.name());
  }

  private static String formatTableRow(
      NamedContestant<BenchmarkScenario.Measurer> entry,
      Map<String, List<MeasurementResult>> turns) {
    List<MeasurementResult> own = Objects.requireNonNull(turns.get(entry.name()));
    List<MeasurementResult> yardstick = Objects.requireNonNull(turns.get(entry.baselineName()));
    return "| %s | %,.0f | %s | %.1f | %,.0f |%n"
        .formatted(
            entry.name(),
            MedianCalculator.of(own, MeasurementResult::messagesPerSecond),
            MedianCalculator.formatRateRatios(own, yardstick),
            MedianCalculator.of(own, MeasurementResult::cpuMicrosPerMessage),
            MedianCalculator.of(own, MeasurementResult::allocatedBytesPerMessage));
  }
}
