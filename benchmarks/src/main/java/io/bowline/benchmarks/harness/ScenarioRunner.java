// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.measure.Turn;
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

  private final Options options;
  private final PrintStream out;
  private final String rateUnit;

  /**
   * @param rateUnit the counted unit, such as {@code effects/s}
   */
  public ScenarioRunner(Options options, PrintStream out, String rateUnit) {
    this.options = options;
    this.out = out;
    this.rateUnit = rateUnit;
  }

  /** Opens a scenario. */
  @FunctionalInterface
  public interface Opener {

    Scenario open() throws Exception;
  }

  /** Opens a scenario, runs it and closes it. */
  public void runScenario(Opener opener) throws Exception {
    try (Scenario scenario = opener.open()) {
      measureAndPrintTable(scenario);
    }
  }

  private void measureAndPrintTable(Scenario scenario) throws Exception {
    List<Entry<Scenario.Turner>> chosen =
        options.selectContestants(scenario.title(), scenario.contestants());
    if (chosen.isEmpty()) {
      return;
    }
    System.err.println(scenario.title());
    Map<String, List<Turn>> turns =
        Rounds.measureAll(options, chosen, one -> one.name(), this::measureTurn);
    out.printf("%n### %s%n%n%s", scenario.title(), TABLE_HEADER.formatted(rateUnit));
    chosen.forEach(entry -> out.print(formatTableRow(entry, turns)));
    out.print(scenario.tableFootnote());
    out.flush();
  }

  private Turn measureTurn(Entry<Scenario.Turner> entry, int round) throws Exception {
    System.gc();
    return entry
        .subject()
        .measureTurn(options.turnDuration())
        .printProgress(options, round, entry.name());
  }

  private static String formatTableRow(
      Entry<Scenario.Turner> entry, Map<String, List<Turn>> turns) {
    List<Turn> own = Objects.requireNonNull(turns.get(entry.name()));
    List<Turn> yardstick = turns.getOrDefault(entry.baselineName(), own);
    return "| %s | %,.0f | %s | %.1f | %,.0f |%n"
        .formatted(
            entry.name(),
            Medians.of(own, Turn::messagesPerSecond),
            Medians.formatRateRatios(own, yardstick),
            Medians.of(own, Turn::cpuMicrosPerMessage),
            Medians.of(own, Turn::allocatedBytesPerMessage));
  }
}
