// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.send.Round.Result;
import io.bowline.benchmarks.send.SendFixture.Discipline;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Results as Markdown: medians, and ratios to the baseline of the same round. */
record Table(Discipline discipline) {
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
    return discipline.awaitsEachConfirm() ? ONE_BY_ONE_HEADER : PIPELINED_HEADER;
  }

  /** One line for each contestant. */
  String formatRows(int bodyBytes, Map<String, List<Result>> results) {
    StringBuilder lines = new StringBuilder();
    for (Entry<Contestant.Opener> entry : discipline.entries()) {
      List<Result> own = Objects.requireNonNull(results.get(entry.name()));
      List<Result> yardstick = results.getOrDefault(entry.baselineName(), own);
      lines.append(
          discipline.awaitsEachConfirm()
              ? formatOneByOneRow(bodyBytes, entry, own, yardstick)
              : formatPipelinedRow(bodyBytes, entry, own, yardstick));
    }
    return lines.toString();
  }

  private static String formatPipelinedRow(
      int size, Entry<Contestant.Opener> entry, List<Result> results, List<Result> baseline) {
    List<Turn> turns = toTurns(results);
    List<Turn> others = toTurns(baseline);
    return formatRow(
        size,
        entry.name(),
        "%,.0f".formatted(Medians.of(turns, Turn::messagesPerSecond)),
        Medians.formatRateRatios(turns, others),
        "%.2f".formatted(Medians.of(turns, Turn::cpuMicrosPerMessage)),
        "%+.2f"
            .formatted(
                Medians.of(turns, Turn::cpuMicrosPerMessage)
                    - Medians.of(others, Turn::cpuMicrosPerMessage)),
        "%,.0f".formatted(Medians.of(turns, Turn::allocatedBytesPerMessage)),
        "%+,.0f"
            .formatted(
                Medians.of(turns, Turn::allocatedBytesPerMessage)
                    - Medians.of(others, Turn::allocatedBytesPerMessage)));
  }

  private static String formatOneByOneRow(
      int size, Entry<Contestant.Opener> entry, List<Result> results, List<Result> baseline) {
    List<Turn> turns = toTurns(results);
    return formatRow(
        size,
        entry.name(),
        "%,.0f".formatted(Medians.of(turns, Turn::messagesPerSecond)),
        Medians.formatRateRatios(turns, toTurns(baseline)),
        "%,.0f".formatted(Medians.of(results, result -> result.percentileMicros(0.5))),
        "%,.0f".formatted(Medians.of(results, result -> result.percentileMicros(0.99))),
        "%.1f".formatted(Medians.of(turns, Turn::cpuMicrosPerMessage)),
        "%,.0f".formatted(Medians.of(turns, Turn::allocatedBytesPerMessage)));
  }

  private static List<Turn> toTurns(List<Result> results) {
    return results.stream().map(Result::turn).toList();
  }

  private static String formatRow(int bodyBytes, String name, String... cells) {
    return "| %,d | %s | %s |%n".formatted(bodyBytes, name, String.join(" | ", cells));
  }
}
