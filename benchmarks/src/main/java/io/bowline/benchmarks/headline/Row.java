// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;

/**
 * A row of the chart: Bowline beside the best alternative in one table of a benchmark.
 *
 * @param work what it measures, for readers
 * @param baseline the alternative, for readers
 * @param table how the title of its table begins
 * @param cells the first cells of Bowline's line there
 * @param baselineCells those of the alternative's line
 * @param peers the names of further lines, which are compared with the alternative too
 */
record Row(
    String work,
    String baseline,
    String table,
    String cells,
    String baselineCells,
    List<String> peers) {
  Row(String work, String baseline, String table, String cells, String baselineCells) {
    this(work, baseline, table, cells, baselineCells, List.of());
  }
}
