// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.measure.MedianCalculator;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;

/**
 * The measurements of one service, and their lines in the tables.
 *
 * @param rounds the turns after the warm-up
 * @param databaseRoundTrips those of all rounds together
 * @param sqlStatements those of all rounds together
 */
record ShopResult(
    String name,
    boolean usesJpa,
    ShopWarmUp warmUp,
    List<ShopTurn> rounds,
    long databaseRoundTrips,
    long sqlStatements) {
  private static final String WARM_HEADER =
      """
      | who | orders/s | ratio (least to most) | CPU us | garbage B | compiler us |
      |---|--:|--:|--:|--:|--:|
      """;
  private static final String FIRST_MINUTE_HEADER =
      """
      | who | orders/s | ratio (least to most) | CPU us | compiler us | warm after s |
      |---|--:|--:|--:|--:|--:|
      """;
  private static final String REQUESTS_HEADER =
      """
      | who | round trips to the database | SQL statements | requests to Kafka |
      |---|--:|--:|--:|
      """;

  /**
   * Prints the tables of these services as Markdown. Those with JPA come last, and the first
   * service of each sort is the baseline of that sort.
   */
  static void printTables(
      String title, List<ShopResult> measured, boolean withFirstMinute, PrintStream out) {
    List<ShopResult> results =
        measured.stream().sorted(Comparator.comparing(ShopResult::usesJpa)).toList();
    out.printf("%n### %s%n%n%s", title, WARM_HEADER);
    results.forEach(one -> out.print(one.formatWarmRow(one.findBaseline(results))));
    out.printf("%n%s", REQUESTS_HEADER);
    results.forEach(one -> out.print(one.formatRequestsRow()));
    if (withFirstMinute) {
      out.printf("%n#### The first minute%n%n%s", FIRST_MINUTE_HEADER);
      results.forEach(one -> out.print(one.formatFirstMinuteRow(one.findBaseline(results))));
    }
    List<String> cold =
        results.stream().filter(one -> !one.warmUp.isWarm()).map(ShopResult::name).toList();
    if (!cold.isEmpty()) {
      out.printf("%n%s: %s%n", ShopScenario.NOT_WARM, String.join("; ", cold));
    }
    out.flush();
  }

  private ShopResult findBaseline(List<ShopResult> results) {
    return results.stream().filter(one -> one.usesJpa == usesJpa).findFirst().orElseThrow();
  }

  private String formatWarmRow(ShopResult baseline) {
    return "| %s | %,.0f | %s | %,.0f | %,.0f | %,.0f |%n"
        .formatted(
            name,
            MedianCalculator.of(rounds, ShopTurn::ordersPerSecond),
            MedianCalculator.formatRateRatios(rounds, baseline.rounds, ShopTurn::ordersPerSecond),
            MedianCalculator.of(rounds, ShopTurn::cpuMicrosPerOrder),
            MedianCalculator.of(rounds, ShopTurn::bytesPerOrder),
            MedianCalculator.of(rounds, ShopTurn::compilerMicrosPerOrder));
  }

  private String formatRequestsRow() {
    ShopTurn all = ShopTurn.sumOf(rounds);
    double orders = (double) all.orders();
    return "| %s | %.1f | %.1f | %.2f |%n"
        .formatted(
            name,
            databaseRoundTrips / orders,
            sqlStatements / orders,
            all.kafkaRequests() / orders);
  }

  private String formatFirstMinuteRow(ShopResult baseline) {
    ShopTurn minute = ShopTurn.sumOf(warmUp.firstMinute());
    return "| %s | %,.0f | %s | %,.0f | %,.0f | %s%d |%n"
        .formatted(
            name,
            MedianCalculator.of(warmUp.firstMinute(), ShopTurn::ordersPerSecond),
            MedianCalculator.formatRateRatios(
                warmUp.firstMinute(), baseline.warmUp.firstMinute(), ShopTurn::ordersPerSecond),
            minute.cpuMicrosPerOrder(),
            minute.compilerMicrosPerOrder(),
            warmUp.isWarm() ? "" : "over ",
            warmUp.elapsed().toSeconds());
  }
}
