// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;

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
    OptionalDouble own = table.findNumber(row.bowlineLinePrefix(), 0);
    OptionalDouble baseline = table.findNumber(row.baselineLinePrefix(), 0);
    if (own.isEmpty() || baseline.isEmpty()) {
      return Optional.empty();
    }
    List<String> peers = new ArrayList<>();
    for (String peer : row.otherLibraryLabels()) {
      OptionalDouble rate = table.findNumber(peer, 0);
      if (rate.isEmpty()) {
        return Optional.empty();
      }
      peers.add(
          String.format(Locale.ROOT, "%s %.2f", peer, rate.getAsDouble() / baseline.getAsDouble()));
    }
    return Optional.of(new ThroughputRatio(row, own.getAsDouble() / baseline.getAsDouble(), peers));
  }

  /**
   * Formats the names and ratios of the other compared libraries in parentheses, after a space;
   * empty if there are none.
   */
  String formatPeerRatios() {
    return peerRatioLabels.isEmpty() ? "" : " (" + String.join(", ", peerRatioLabels) + ")";
  }
}
