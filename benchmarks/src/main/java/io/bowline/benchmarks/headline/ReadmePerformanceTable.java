// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static io.bowline.benchmarks.headline.ParsedResultTable.RATE_COLUMN;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Builds the measured part of the README's section on speed from the text of RESULTS.md. */
record ReadmePerformanceTable(String resultsMarkdown) {
  private static final String TABLE_HEADER =
      """
      | What Bowline does | Per second | Compared with | Ratio of the rates | Bowline's version |
      |---|--:|---|--:|---|
      """;

  private static final String STARTER = "Bowline's starter";

  /**
   * A row of the README.
   *
   * @param run the name of its benchmark
   * @param title how the title of its table begins
   * @param line the first cells of Bowline's line in that table
   */
  private record Row(String workload, String run, String title, String line) {}

  private static final List<Row> ORDER_ROWS =
      List.of(
          new Row(
              "Orders on PostgreSQL with the starter's defaults", "spring", "An order", STARTER),
          new Row(
              "Orders on MariaDB with the starter's defaults",
              "spring-mariadb",
              "MariaDB",
              STARTER),
          new Row(
              "Orders on PostgreSQL with plain Java",
              "spring",
              "An order",
              "Bowline in plain Java"));

  /** Of these, the README shows the one with the lowest ratio. */
  private static final List<Row> BARE_KAFKA_ROWS =
      List.of(
          new Row("Messages of 100 bytes to Kafka", "send-kafka", "pipelined", "100 | Bowline"),
          new Row("Messages of 1 KiB to Kafka", "send-kafka", "pipelined", "1,024 | Bowline"),
          new Row(
              "Messages of 1 KiB from Kafka, empty handler",
              "consume-kafka",
              "nothing to do",
              "1,024 | Bowline"));

  String toMarkdown() {
    String orders =
        ORDER_ROWS.stream()
            .map(row -> formatRow(row, "hand-written code"))
            .collect(Collectors.joining());
    String worst =
        formatRow(
            Collections.min(BARE_KAFKA_ROWS, Comparator.comparingDouble(this::findRatio)),
            "Kafka's bare client " + findVersion("Kafka", resultsMarkdown));
    return TABLE_HEADER + orders + worst + "\n" + describeOtherOutboxes();
  }

  private String formatRow(Row row, String baseline) {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %.2f | %s |\n",
        row.workload,
        findResultTable(row.run, row.title).cell(row.line, RATE_COLUMN),
        baseline,
        findRatio(row),
        findVersion("Bowline", findSection(row.run)));
  }

  private String describeOtherOutboxes() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    return String.format(
        Locale.ROOT,
        "Two other outboxes ran the same orders on PostgreSQL: gruelbox %s reached %.2f of the"
            + " hand-written rate, and Spring Modulith %s reached %.2f. Neither was [configured to"
            + " keep messages in order](docs/start/why.md#the-outboxes), which Bowline does by"
            + " default.\n",
        findVersion("gruelbox's transaction-outbox", resultsMarkdown),
        orders.ratio("gruelbox").ratio(),
        findVersion("Spring Modulith", resultsMarkdown),
        orders.ratio("Spring Modulith").ratio());
  }

  private double findRatio(Row row) {
    return findResultTable(row.run, row.title).ratio(row.line).ratio();
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(findSection(run), title);
  }

  private String findSection(String run) {
    return BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1);
  }

  /** Returns the first version that follows the name of a product in a part of the results. */
  private static String findVersion(String product, String text) {
    Matcher named =
        Pattern.compile(Pattern.quote(product) + " (\\d+\\.\\d+\\.[\\w-]+)").matcher(text);
    if (!named.find()) {
      throw new IllegalStateException(
          "RESULTS.md names no version after '" + product + "', which the README needs: add it");
    }
    return named.group(1);
  }
}
