// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;

/**
 * A row of the chart: Bowline beside the best alternative in one table of a benchmark.
 *
 * @param workloadLabel what it measures, for readers
 * @param baselineLabel the alternative, for readers
 * @param tableTitlePrefix how the title of its table begins
 * @param bowlineLinePrefix the first cells of Bowline's line there
 * @param baselineLinePrefix those of the alternative's line
 * @param otherLibraryLabels the names of further lines, which are compared with the alternative too
 */
record ChartBarSpec(
    String workloadLabel,
    String baselineLabel,
    String tableTitlePrefix,
    String bowlineLinePrefix,
    String baselineLinePrefix,
    List<String> otherLibraryLabels) {
  ChartBarSpec(
      String workloadLabel,
      String baselineLabel,
      String tableTitlePrefix,
      String bowlineLinePrefix,
      String baselineLinePrefix) {
    this(
        workloadLabel,
        baselineLabel,
        tableTitlePrefix,
        bowlineLinePrefix,
        baselineLinePrefix,
        List.of());
  }
}
