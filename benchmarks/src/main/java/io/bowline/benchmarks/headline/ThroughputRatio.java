// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Bowline's median rate divided by that of the baseline, for one bar of the chart.
 *
 * @param peerRatioLabels each as its name and its ratio, for readers
 */
record ThroughputRatio(ChartBarSpec row, RatioRange rate, List<String> peerRatioLabels) {

  /**
   * Computes the ratio from the printed output of a benchmark; empty if a needed table row is
   * missing.
   */
  static Optional<ThroughputRatio> parseFromOutput(ChartBarSpec row, String output) {
    ParsedResultTable table = ParsedResultTable.findInOutput(output, row.tableTitlePrefix());
    if (!table.hasLine(row.bowlineLinePrefix())
        || !row.otherLibraryLabels().stream().allMatch(table::hasLine)) {
      return Optional.empty();
    }
    List<String> peers =
        row.otherLibraryLabels().stream()
            .map(peer -> peer + " " + table.ratio(peer).format())
            .toList();
    return Optional.of(new ThroughputRatio(row, table.ratio(row.bowlineLinePrefix()), peers));
  }

  /** Formats the names and ratios of the other compared libraries, each after a semicolon. */
  String formatPeerRatios() {
    return peerRatioLabels.stream().map(label -> "; " + label).collect(Collectors.joining());
  }
}
