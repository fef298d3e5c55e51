// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;

/**
 * A row of the chart: Bowline beside the baseline in one table of a benchmark.
 *
 * @param workloadLabel what it measures, for readers
 * @param baselineLabel the table's baseline, for readers
 * @param tableTitlePrefix how the title of its table begins
 * @param bowlineLinePrefix the first cells of Bowline's line there
 * @param otherLibraryLabels the names of further lines, whose ratios are shown too
 */
record ChartBarSpec(
    String workloadLabel,
    String baselineLabel,
    String tableTitlePrefix,
    String bowlineLinePrefix,
    List<String> otherLibraryLabels) {
  ChartBarSpec(
      String workloadLabel,
      String baselineLabel,
      String tableTitlePrefix,
      String bowlineLinePrefix) {
    this(workloadLabel, baselineLabel, tableTitlePrefix, bowlineLinePrefix, List.of());
  }
}
