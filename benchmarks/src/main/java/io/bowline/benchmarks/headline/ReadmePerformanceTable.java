// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static io.bowline.benchmarks.headline.ParsedResultTable.CPU_COLUMN;
import static io.bowline.benchmarks.headline.ParsedResultTable.RATE_COLUMN;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the README's table of rates, and the two paragraphs below it, from the text of RESULTS.md.
 */
record ReadmePerformanceTable(String resultsMarkdown) {
  static final String TABLE_HEADER =
      """
      | what is measured | per second | compared with | ratio (least to most) |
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
          new Row(
              "Messages of one key from a full outbox to Kafka",
              "a poller without order",
              "outbox",
              "Draining",
              "Bowline, 1 key",
              "poller, 1 key"),
          new Row(
              "Messages of 100 bytes sent to Kafka",
              "hand-written ids, numbers and futures",
              "send-kafka",
              "pipelined",
              "100 | Bowline",
              "100 | hand-written"),
          new Row(
              "The same",
              "the bare client, tuned alike",
              "send-kafka",
              "pipelined",
              "100 | Bowline",
              "100 | bare, tuned"),
          new Row(
              "Messages from Kafka, empty handler",
              "hand-written checks and commits",
              "consume-kafka",
              "nothing to do",
              BOWLINE_1_KIB,
              "1,024 | hand-written"),
          new Row(
              "The same",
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
        .collect(
            Collectors.joining(
                "", TABLE_HEADER, "\n" + describeOrders() + "\n" + describeDelays()));
  }

  private String formatRow(Row row) {
    ParsedResultTable table = findResultTable(row.run, row.title);
    return "| "
        + String.join(
            " | ",
            row.workload,
            table.cell(row.line, RATE_COLUMN),
            row.baseline,
            table.formatRatio(row.line, row.baselineLine))
        + " |\n";
  }

  private String describeOrders() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    return String.format(
        Locale.ROOT,
        "For orders, the ratio is %.2f in the first minute after a start, %.2f with JPA, %.2f with"
            + " [immediate appends](docs/guides/speed.md), and %.2f in plain Java. The same service"
            + " reaches %.2f with gruelbox's outbox, and %.2f with Spring Modulith. An order takes"
            + " %.1f ms of processor time, against %.1f ms by hand.\n",
        findResultTable("spring", "The first minute").ratio(STARTER),
        orders.ratio(STARTER + ", JPA"),
        orders.ratio(STARTER + ", immediate appends"),
        orders.ratio("Bowline in plain Java"),
        orders.ratio("gruelbox"),
        orders.ratio("Spring Modulith"),
        orders.number(STARTER, CPU_COLUMN) / 1_000,
        orders.number("hand-written", CPU_COLUMN) / 1_000);
  }

  private String describeDelays() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    return String.format(
        Locale.ROOT,
        "At one message a second, the median delay from commit to consumer is %.0f ms with one"
            + " instance, and %.0f ms with three. It is longer after a minute of rest. With three"
            + " replicas and the recommended settings, a rolling deployment delayed orders by up to"
            + " %s, and a crash by up to %s.\n",
        trickle.number("Bowline, 1 instance", MEDIAN_DELAY_COLUMN),
        trickle.number("Bowline, 3 instances", MEDIAN_DELAY_COLUMN),
        describeLongestDelays("rolling", "%s on Kafka, %s on RabbitMQ and %s on RocketMQ"),
        describeLongestDelays("kill", "%s, %s and %s"));
  }

  private String describeLongestDelays(String event, String format) {
    ParsedResultTable pauses = findResultTable("pauses", "Delays");
    return format.formatted(
        Stream.of("kafka", "rabbitmq", "rocketmq")
            .map(broker -> pauses.cell(broker + " | recommended | " + event, LONGEST_DELAY_COLUMN))
            .toArray());
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(
        BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1),
        title);
  }
}
