// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** A table that a benchmark has printed. A line is named by its first cells. */
record ParsedResultTable(String title, List<String> lines) {
  /**
   * Finds the first table whose title has the given prefix. The result has no lines if there is no
   * such table.
   */
  static ParsedResultTable findInOutput(String printed, String title) {
    String table =
        Stream.of(printed.split("### ", -1))
            .filter(one -> one.startsWith(title))
            .findFirst()
            .orElse("");
    return new ParsedResultTable(title, table.lines().toList());
  }

  /**
   * Returns the number in one cell of the row with this label. Columns are counted from 0 after the
   * label.
   */
  OptionalDouble findNumber(String rowLabel, int column) {
    String start = "| " + rowLabel + " | ";
    return lines.stream()
        .filter(line -> line.startsWith(start))
        .map(line -> line.substring(start.length()).split("\\|", -1)[column])
        .mapToDouble(number -> Double.parseDouble(number.replace(",", "")))
        .findFirst();
  }

  double requireNumber(String rowLabel, int column) {
    return findNumber(rowLabel, column)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "Table '" + title + "' of the results has no line " + rowLabel));
  }

  double rate(String rowLabel) {
    return requireNumber(rowLabel, 0);
  }

  double cpuMicros(String rowLabel) {
    return requireNumber(rowLabel, 2);
  }
}
