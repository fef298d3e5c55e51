// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A table that a benchmark has printed. A line is named by its first cells. */
record ParsedResultTable(String title, List<String> lines) {
  static final int RATE_COLUMN = 0;
  static final int RATIO_COLUMN = 1;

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

  boolean hasLine(String rowLabel) {
    return findCell(rowLabel, 0).isPresent();
  }

  /** Returns one cell of the line with this label. Columns are counted from 0 after the label. */
  String cell(String rowLabel, int column) {
    return findCell(rowLabel, column)
        .orElseThrow(() ->
            new IllegalStateException(
                "Table '" + title + "' of the results has no line " + rowLabel));
  }

  /** The ratio as printed. A division of the rounded rates could give another one. */
  RatioRange ratio(String rowLabel) {
    return RatioRange.parse(cell(rowLabel, RATIO_COLUMN));
  }

  private Optional<String> findCell(String rowLabel, int column) {
    String start = "| " + rowLabel + " | ";
    return lines.stream()
        .filter(line -> line.startsWith(start))
        .map(line -> line.substring(start.length()).split("\\|", -1)[column].strip())
        .findFirst();
  }
}
