// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Turn;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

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

    /** Opens it. */
    Scenario open() throws Exception;
  }

  /** Opens a scenario, runs it and closes it. */
  public void play(Opener opener) throws Exception {
    try (Scenario scenario = opener.open()) {
      play(scenario);
    }
  }

  private void play(Scenario scenario) throws Exception {
    List<Entry> chosen =
        scenario.entries().stream()
            .filter(entry -> options.wants(scenario.title(), entry.name()))
            .toList();
    if (chosen.isEmpty()) {
      return;
    }
    System.err.println(scenario.title());
    Map<String, List<Turn>> turns = rounds(chosen);
    out.printf("%n### %s%n%n%s", scenario.title(), HEAD.formatted(unit));
    chosen.forEach(entry -> out.print(line(entry, turns)));
    out.print(scenario.remark());
    out.flush();
  }

  /** The measured turns of each contestant, by name; the order is reversed in each round. */
  private Map<String, List<Turn>> rounds(List<Entry> entries) throws Exception {
    Map<String, List<Turn>> turns = new LinkedHashMap<>();
    List<Entry> order = new ArrayList<>(entries);
    for (int number = -options.warmUps(); number < options.rounds(); number++) {
      for (Entry entry : order) {
        List<Turn> own = turns.computeIfAbsent(entry.name(), name -> new ArrayList<>());
        System.gc();
        Turn turn = entry.turner().turn(options.time());
        counted(turn, number, entry).ifPresent(own::add);
      }
      Collections.reverse(order);
    }
    return turns;
  }

  /** Empty for a warm-up. */
  private Optional<Turn> counted(Turn turn, int number, Entry entry) {
    turn.progress(number, entry.name());
    if (options.threads()) {
      System.err.print(turn.dearest());
    }
    return number < 0 ? Optional.empty() : Optional.of(turn);
  }

  private static String line(Entry entry, Map<String, List<Turn>> turns) {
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
