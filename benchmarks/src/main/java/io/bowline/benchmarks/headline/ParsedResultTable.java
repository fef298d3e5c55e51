// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The first of the tables that a benchmark has printed. A line is named by its first cells. */
record ParsedResultTable(String markdown) {
  private static final int RATE_COLUMN = 0;
  private static final int CPU_COLUMN = 2;

  boolean hasLine(String label) {
    return findCells(label).isPresent();
  }

  double rate(String label) {
    return Double.parseDouble(cell(label, RATE_COLUMN).replace(",", ""));
  }

  /** The processor time in microseconds, as printed. */
  String cpuMicros(String label) {
    return cell(label, CPU_COLUMN);
  }

  /** Columns are counted from 0 after the label. */
  private String cell(String label, int column) {
    return findCells(label)
        .orElseThrow(
            () -> new IllegalStateException("There is no line '" + label + "' in\n" + markdown))
        .get(column);
  }

  private Optional<List<String>> findCells(String label) {
    String start = "| " + label + " | ";
    return markdown
        .lines()
        .filter(line -> line.startsWith(start))
        .findFirst()
        .map(line ->
            Stream.of(line.substring(start.length()).split("\\|")).map(String::strip).toList());
  }
}
