// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/**
 * The median rate of a row, divided by that of its baseline.
 *
 * @param peers each as its name and its ratio, for readers
 */
record Figure(Row row, double ratio, List<String> peers) {
  static final String HEAD =
      """
      | work | baseline | throughput, as a ratio |
      |---|---|--:|
      """;

  /** The figure in the output of a benchmark; empty if a line is missing there. */
  static Optional<Figure> measured(Row row, String printed) {
    String table =
        Stream.of(printed.split("### ", -1))
            .filter(one -> one.startsWith(row.table()))
            .findFirst()
            .orElse("");
    OptionalDouble own = rate(table, row.cells());
    OptionalDouble baseline = rate(table, row.baselineCells());
    if (own.isEmpty() || baseline.isEmpty()) {
      return Optional.empty();
    }
    List<String> peers = new ArrayList<>();
    for (String peer : row.peers()) {
      OptionalDouble rate = rate(table, peer);
      if (rate.isEmpty()) {
        return Optional.empty();
      }
      peers.add(
          String.format(Locale.ROOT, "%s %.2f", peer, rate.getAsDouble() / baseline.getAsDouble()));
    }
    return Optional.of(new Figure(row, own.getAsDouble() / baseline.getAsDouble(), peers));
  }

  /** The number that follows these first cells. */
  private static OptionalDouble rate(String table, String cells) {
    String start = "| " + cells + " | ";
    return table
        .lines()
        .filter(line -> line.startsWith(start))
        .map(line -> line.substring(start.length(), line.indexOf(' ', start.length())))
        .mapToDouble(number -> Double.parseDouble(number.replace(",", "")))
        .findFirst();
  }

  /** The peers in parentheses, after a space; empty without peers. */
  String besidePeers() {
    return peers.isEmpty() ? "" : " (" + String.join(", ", peers) + ")";
  }

  String line() {
    return String.format(
        Locale.ROOT, "| %s | %s | %.2f%s |\n", row.work(), row.baseline(), ratio, besidePeers());
  }
}
