// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** A table that a benchmark has printed. A line is named by its first cells. */
record ResultTable(String title, List<String> lines) {
  /** The first table whose title begins so; without lines if there is none. */
  static ResultTable in(String printed, String title) {
    String table =
        Stream.of(printed.split("### ", -1))
            .filter(one -> one.startsWith(title))
            .findFirst()
            .orElse("");
    return new ResultTable(title, table.lines().toList());
  }

  /** A number of a line, whose columns are counted from 0 after the cells that name it. */
  OptionalDouble find(String cells, int column) {
    String start = "| " + cells + " | ";
    return lines.stream()
        .filter(line -> line.startsWith(start))
        .map(line -> line.substring(start.length()).split("\\|", -1)[column])
        .mapToDouble(number -> Double.parseDouble(number.replace(",", "")))
        .findFirst();
  }

  double number(String cells, int column) {
    return find(cells, column)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "Table '" + title + "' of the results has no line " + cells));
  }

  double rate(String cells) {
    return number(cells, 0);
  }

  double ratio(String cells, String baseline) {
    return rate(cells) / rate(baseline);
  }

  double cpuMicros(String cells) {
    return number(cells, 2);
  }
}
