// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ratio of a row to its baseline: the median, lowest and highest of the rounds. */
record Figure(Row row, double median, double lowest, double highest) {
  static final String HEAD =
      """
      | work | baseline | throughput, as a ratio (lowest to highest round) |
      |---|---|--:|
      """;

  private static final Pattern RATIO = Pattern.compile("([\\d.]+) \\(([\\d.]+) to ([\\d.]+)\\)");

  /** The figure in the output of a benchmark. */
  static Optional<Figure> measured(Row row, String printed) {
    for (String table : printed.split("### ", -1)) {
      if (table.startsWith(row.table())) {
        return inLine(row, table, "| " + row.cells() + " |");
      }
    }
    return Optional.empty();
  }

  private static Optional<Figure> inLine(Row row, String text, String start) {
    return text.lines()
        .filter(line -> line.startsWith(start))
        .map(RATIO::matcher)
        .filter(Matcher::find)
        .findFirst()
        .map(found -> new Figure(row, number(found, 1), number(found, 2), number(found, 3)));
  }

  private static double number(Matcher found, int group) {
    return Double.parseDouble(found.group(group));
  }

  String line() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %.2f (%.2f to %.2f) |\n",
        row.work(),
        row.baseline(),
        median,
        lowest,
        highest);
  }
}
