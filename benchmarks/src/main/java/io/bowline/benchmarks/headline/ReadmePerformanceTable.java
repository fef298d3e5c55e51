// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static io.bowline.benchmarks.headline.ParsedResultTable.CPU_COLUMN;
import static io.bowline.benchmarks.headline.ParsedResultTable.RATE_COLUMN;
import static io.bowline.benchmarks.headline.ParsedResultTable.RATIO_COLUMN;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Builds the README's table of rates, and the paragraph below it, from the text of RESULTS.md. */
record ReadmePerformanceTable(String resultsMarkdown) {
  static final String TABLE_HEADER =
      """
      | what is measured | per second | compared with | ratio (least to most) |
      |---|--:|---|--:|
      """;

  private static final String STARTER = "Bowline's starter";
  private static final String BOWLINE_1_KIB = "1,024 | Bowline";
  private static final int MEDIAN_DELAY_COLUMN = 0;

  /**
   * A row of the README.
   *
   * @param baseline the baseline of the run's table, for readers
   * @param line the first cells of Bowline's line in that table
   * @param baselineLine those of the baseline's line
   */
  private record Row(
      String workload,
      String baseline,
      String run,
      String title,
      String line,
      String baselineLine) {}

  private static final List<Row> ROWS =
      List.of(
          new Row(
              "Orders through outbox and inbox",
              "hand-written code",
              "spring",
              "An order",
              STARTER,
              "hand-written"),
          new Row(
              "Messages of one key from a full outbox to Kafka",
              "a poller without order",
              "outbox",
              "Draining",
              "Bowline, 1 key",
              "poller, 1 key"),
          new Row(
              "Messages of 100 bytes sent to Kafka",
              "the bare client, tuned alike",
              "send-kafka",
              "pipelined",
              "100 | Bowline",
              "100 | bare, tuned"),
          new Row(
              "Messages from Kafka, empty handler",
              "the bare client, automatic commits",
              "consume-kafka",
              "nothing to do",
              BOWLINE_1_KIB,
              "1,024 | bare, automatic commits"),
          new Row(
              "Messages sent to RabbitMQ",
              "the bare client",
              "send-rabbitmq",
              "pipelined",
              BOWLINE_1_KIB,
              "1,024 | bare"),
          new Row(
              "Messages sent to RocketMQ",
              "the bare client, in order",
              "send-rocketmq",
              "pipelined",
              BOWLINE_1_KIB,
              "1,024 | bare, in order"));

  String toMarkdown() {
    return ROWS.stream()
        .map(this::formatRow)
        .collect(Collectors.joining("", TABLE_HEADER, "\n" + describeOrders()));
  }

  private String formatRow(Row row) {
    ParsedResultTable table = findResultTable(row.run, row.title);
    if (table.ratio(row.baselineLine) != 1) {
      throw new IllegalStateException(
          "The baseline of the stored results is not '"
              + row.baselineLine
              + "'. Renew them with: benchmarks/run headline "
              + row.run);
    }
    return "| "
        + String.join(
            " | ",
            row.workload,
            table.cell(row.line, RATE_COLUMN),
            row.baseline,
            table.cell(row.line, RATIO_COLUMN))
        + " |\n";
  }

  private String describeOrders() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    return String.format(
        Locale.ROOT,
        "For orders, the ratio is %.2f in the first minute after a start, %.2f with JPA, and %.2f"
            + " with [immediate appends](docs/guides/speed.md). The same service reaches %.2f with"
            + " gruelbox's outbox, and %.2f with Spring Modulith. An order takes %.1f ms of"
            + " processor time, against %.1f ms by hand. In a quiet service, a message reaches its"
            + " consumer %.0f ms after the commit.\n",
        findResultTable("spring", "The first minute").ratio(STARTER),
        orders.ratio(STARTER + ", JPA"),
        orders.ratio(STARTER + ", immediate appends"),
        orders.ratio("gruelbox"),
        orders.ratio("Spring Modulith"),
        orders.number(STARTER, CPU_COLUMN) / 1_000,
        orders.number("hand-written", CPU_COLUMN) / 1_000,
        findResultTable("trickle", "A trickle").number("Bowline, 1 instance", MEDIAN_DELAY_COLUMN));
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(
        BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1),
        title);
  }
}
