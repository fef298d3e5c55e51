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
      | what is measured | per second | compared with | Bowline's rate divided by the other |
      |---|--:|---|--:|
      """;

  private static final String STARTER = "Bowline's starter";
  private static final String BOWLINE_1_KIB = "1,024 | Bowline";
  private static final int MEDIAN_DELAY_COLUMN = 0;
  private static final int LONGEST_DELAY_COLUMN = 1;

  /**
   * A row of the README.
   *
   * @param baseline what Bowline is compared with, for readers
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
          new Row("The same", "Spring Modulith", "spring", "An order", STARTER, "Spring Modulith"),
          new Row(
              "The same, with JPA",
              "hand-written code with JPA",
              "spring",
              "An order",
              STARTER + ", JPA",
              "hand-written, JPA"),
          new Row(
              "Messages of 100 bytes sent to Kafka",
              "Spring Kafka",
              "send-kafka",
              "pipelined",
              "100 | Bowline",
              "100 | Spring"),
          new Row(
              "The same",
              "the bare client, tuned alike",
              "send-kafka",
              "pipelined",
              "100 | Bowline",
              "100 | bare, tuned"),
          new Row(
              "Messages of 1 KiB from Kafka, empty handler",
              "Spring Kafka",
              "consume-kafka",
              "nothing to do",
              BOWLINE_1_KIB,
              "1,024 | Spring"),
          new Row(
              "The same",
              "hand-written code with 16 ordered workers",
              "consume-kafka",
              "nothing to do",
              BOWLINE_1_KIB,
              "1,024 | hand-written, 16 ordered workers"),
          new Row(
              "The same",
              "the bare client, automatic commits",
              "consume-kafka",
              "nothing to do",
              BOWLINE_1_KIB,
              "1,024 | bare, automatic commits"),
          new Row(
              "Messages of 1 KiB sent to RabbitMQ",
              "the bare client",
              "send-rabbitmq",
              "pipelined",
              BOWLINE_1_KIB,
              "1,024 | bare"));

  String toMarkdown() {
    String rows = ROWS.stream().map(this::formatRow).collect(Collectors.joining());
    return describeOrders() + "\n" + TABLE_HEADER + rows + "\n" + describeDelays();
  }

  private String formatRow(Row row) {
    ParsedResultTable table = findResultTable(row.run, row.title);
    return "| "
        + String.join(
            " | ",
            row.workload,
            table.cell(row.line, RATE_COLUMN),
            row.baseline,
            table.ratio(row.line, row.baselineLine).format())
        + " |\n";
  }

  private String describeOrders() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    return String.format(
        Locale.ROOT,
        "In a Spring service with an outbox and an inbox, an order costs %.2f ms of processor time,"
            + " against %.2f ms with hand-written JDBC code.\n",
        orders.number(STARTER, CPU_COLUMN) / 1_000,
        orders.number("hand-written", CPU_COLUMN) / 1_000);
  }

  private String describeDelays() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    ParsedResultTable pauses = findResultTable("pauses", "Delays");
    return String.format(
        Locale.ROOT,
        "At one message a second, the median delay from commit to consumer is %.0f ms with one"
            + " instance, and %.0f ms with three. On Kafka, the crash of an instance delayed orders"
            + " by up to %s with the defaults, and by up to %s with the"
            + " [recommended settings](docs/guides/choosing.md).\n",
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
