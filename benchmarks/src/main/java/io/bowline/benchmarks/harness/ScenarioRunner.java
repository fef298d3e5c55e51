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
  private static final String HEAD =
      """
      | who | %s | ratio (least to most) | CPU us | garbage B |
      |---|--:|--:|--:|--:|
      """;

  private final Options options;
  private final PrintStream out;
  private final String unit;

  /**
   * @param unit the counted unit, such as {@code effects/s}
   */
  public ScenarioRunner(Options options, PrintStream out, String unit) {
    this.options = options;
    this.out = out;
    this.unit = unit;
  }

  /** Opens a scenario. */
  @FunctionalInterface
  public interface Opener {

    Scenario open() throws Exception;
  }

  /** Opens a scenario, runs it and closes it. */
  public void play(Opener opener) throws Exception {
    try (Scenario scenario = opener.open()) {
      play(scenario);
    }
  }

  private void play(Scenario scenario) throws Exception {
    List<Entry<Scenario.Turner>> chosen = options.chosen(scenario.title(), scenario.entries());
    if (chosen.isEmpty()) {
      return;
    }
    System.err.println(scenario.title());
    Map<String, List<Turn>> turns = Rounds.of(options, chosen, one -> one.name(), this::turn);
    out.printf("%n### %s%n%n%s", scenario.title(), HEAD.formatted(unit));
    chosen.forEach(entry -> out.print(line(entry, turns)));
    out.print(scenario.remark());
    out.flush();
  }

  private Turn turn(Entry<Scenario.Turner> entry, int round) throws Exception {
    System.gc();
    return entry.subject().turn(options.time()).report(options, round, entry.name());
  }

  private static String line(Entry<Scenario.Turner> entry, Map<String, List<Turn>> turns) {
    List<Turn> own = Objects.requireNonNull(turns.get(entry.name()));
    List<Turn> yardstick = turns.getOrDefault(entry.yardstick(), own);
    return "| %s | %,.0f | %s | %.1f | %,.0f |%n"
        .formatted(
            entry.name(),
            Medians.of(own, Turn::perSecond),
            Medians.ratio(own, yardstick),
            Medians.of(own, Turn::cpu),
            Medians.of(own, Turn::bytes));
  }
}
