// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static io.bowline.benchmarks.headline.ParsedResultTable.CPU_COLUMN;
import static io.bowline.benchmarks.headline.ParsedResultTable.RATE_COLUMN;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Builds the measured part of the README's section on speed from the text of RESULTS.md. */
record ReadmePerformanceTable(String resultsMarkdown) {
  private static final String TABLE_HEADER =
      """
      | What Bowline does | Per second | Compared with | Ratio | What limits the rate |
      |---|--:|---|--:|---|
      """;

  private static final String STARTER = "Bowline's starter";
  private static final int MEDIAN_DELAY_COLUMN = 0;
  private static final int LONGEST_DELAY_COLUMN = 1;

  /**
   * A row of the README.
   *
   * @param baseline the baseline of its table, for readers
   * @param limit what limits Bowline's rate, for readers
   * @param line the first cells of Bowline's line in that table
   */
  private record Row(
      String workload, String baseline, String limit, String run, String title, String line) {
    static Row ofOrders(String workload, String line) {
      return new Row(
          workload, "hand-written code", "waiting for the database", "spring", "An order", line);
    }
  }

  private static final List<Row> ROWS =
      List.of(
          Row.ofOrders("Orders on PostgreSQL with plain Java", "Bowline in plain Java"),
          Row.ofOrders(
              "Orders on PostgreSQL with the starter and [immediate"
                  + " appends](docs/guides/backlog.md#immediate-appends)",
              STARTER + ", immediate appends"),
          Row.ofOrders("Orders on PostgreSQL with the starter's defaults", STARTER),
          Row.ofOrders(
              "Orders on PostgreSQL with the [recommended"
                  + " settings](docs/guides/choosing.md#the-recommended-production-configuration)",
              STARTER + ", recommended"),
          new Row(
              "Orders on MariaDB with the starter's defaults",
              "hand-written code",
              "waiting for the database",
              "spring-mariadb",
              "MariaDB",
              STARTER),
          new Row(
              "Messages of 100 bytes to Kafka",
              "Kafka's bare client",
              "processor time",
              "send-kafka",
              "pipelined",
              "100 | Bowline"),
          new Row(
              "Messages of 1 KiB from Kafka, empty handler",
              "Kafka's bare client",
              "the one thread that polls",
              "consume-kafka",
              "nothing to do",
              "1,024 | Bowline"));

  String toMarkdown() {
    String rows = ROWS.stream().map(this::formatRow).collect(Collectors.joining());
    return TABLE_HEADER + rows + "\n" + describeOrders() + "\n" + describeDelays();
  }

  /** Returns no text for a contestant that was added after the last run. */
  private String formatRow(Row row) {
    ParsedResultTable table = findResultTable(row.run, row.title);
    if (!table.hasLine(row.line)) {
      return "";
    }
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %.2f | %s |\n",
        row.workload,
        table.cell(row.line, RATE_COLUMN),
        row.baseline,
        table.ratio(row.line).ratio(),
        row.limit);
  }

  private String describeOrders() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    return String.format(
        Locale.ROOT,
        "Two other outbox libraries ran the same orders: gruelbox reached %.2f of the hand-written"
            + " rate, and Spring Modulith %.2f. Only Bowline keeps the messages"
            + " of a key in order. With the starter's defaults, an order costs %.2f ms of processor"
            + " time, against %.2f ms with hand-written code.\n",
        orders.ratio("gruelbox").ratio(),
        orders.ratio("Spring Modulith").ratio(),
        orders.number(STARTER, CPU_COLUMN) / 1_000,
        orders.number("hand-written", CPU_COLUMN) / 1_000);
  }

  private String describeDelays() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    ParsedResultTable pauses = findResultTable("pauses", "Delays");
    return String.format(
        Locale.ROOT,
        "At one message a second, the median delay from commit to consumer is %.0f ms with one"
            + " instance, and %.0f ms with three, which have to poll for each other's messages."
            + " Kafka notices the crash of an instance only after a timeout. That delayed orders by"
            + " up to %s with the defaults, and by up to %s with the recommended settings.\n",
        trickle.number("Bowline, 1 instance", MEDIAN_DELAY_COLUMN),
        trickle.number("Bowline, 3 instances", MEDIAN_DELAY_COLUMN),
        pauses.cell("kafka | defaults | kill", LONGEST_DELAY_COLUMN),
        pauses.cell("kafka | recommended | kill", LONGEST_DELAY_COLUMN));
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(
        BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1),
        title);
  }
}
