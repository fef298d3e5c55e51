// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Bowline's median rate divided by that of the baseline, for one bar of the chart.
 *
 * @param peerRatioLabels each as its name and its ratio, for readers
 */
record ThroughputRatio(ChartBarSpec row, double ratio, List<String> peerRatioLabels) {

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
            .map(peer -> String.format(Locale.ROOT, "%s %.2f", peer, table.ratio(peer)))
            .toList();
    return Optional.of(new ThroughputRatio(row, table.ratio(row.bowlineLinePrefix()), peers));
  }

  /**
   * Formats the names and ratios of the other compared libraries in parentheses, after a space;
   * empty if there are none.
   */
  String formatPeerRatios() {
    return peerRatioLabels.isEmpty() ? "" : " (" + String.join(", ", peerRatioLabels) + ")";
  }
}
