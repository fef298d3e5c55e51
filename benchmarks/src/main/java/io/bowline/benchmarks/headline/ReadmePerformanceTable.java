// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.Locale;

/** Builds the README's table of performance questions and answers from the text of RESULTS.md. */
record ReadmePerformanceTable(String resultsMarkdown) {
  static final String TABLE_HEADER =
      """
      | question | Bowline | for comparison |
      |---|---|---|
      """;

  private static final String ONE_INSTANCE_LABEL = "Bowline, 1 instance";
  private static final String THREE_INSTANCES_LABEL = "Bowline, 3 instances";
  private static final int MEDIAN_COLUMN = 0;
  private static final int PERCENTILE_95_COLUMN = 1;
  private static final int IDLE_ROUND_TRIPS_COLUMN = 5;

  String toMarkdown() {
    return TABLE_HEADER + orderRow() + drainRow() + delayRow() + idleRow() + bareClientRow();
  }

  private String orderRow() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    String starter = "Bowline's starter";
    String byHand = "hand-written";
    return formatRow(
        "What does an order cost, with outbox and inbox?",
        format(
            "%.2f times the hand-written rate (%.2f times with JPA, %.2f times with"
                + " `immediate-appends`), and %.1f ms of processor time",
            orders.ratio(starter, byHand),
            orders.ratio(starter + ", JPA", byHand),
            orders.ratio(starter + ", immediate appends", byHand),
            orders.cpuMicros(starter) / 1_000),
        format(
            "by hand: %,.0f orders a second, and %.1f ms of processor time; gruelbox: %.2f times"
                + " that rate; Spring Modulith: %.2f times",
            orders.rate(byHand),
            orders.cpuMicros(byHand) / 1_000,
            orders.ratio("gruelbox", byHand),
            orders.ratio("Spring Modulith", byHand)));
  }

  private String drainRow() {
    ParsedResultTable drains = findResultTable("outbox", "Draining");
    return formatRow(
        "How fast does a backlog leave the outbox?",
        format(
            "%,.0f messages a second, or %,.0f if all have one key",
            drains.rate("Bowline as recommended, 10,000 keys"), drains.rate("Bowline, 1 key")),
        format(
            "a poller with equal batches: %,.0f and %,.0f messages a second",
            drains.rate("poller, 10,000 keys"), drains.rate("poller, 1 key")));
  }

  private String delayRow() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    String delays = "%.0f ms, and 95 %% within %.0f ms";
    return formatRow(
        "How long from a commit to the consumer, in a quiet service?",
        format(
            delays,
            trickle.requireNumber(ONE_INSTANCE_LABEL, MEDIAN_COLUMN),
            trickle.requireNumber(ONE_INSTANCE_LABEL, PERCENTILE_95_COLUMN)),
        format(
            "three instances: " + delays,
            trickle.requireNumber(THREE_INSTANCES_LABEL, MEDIAN_COLUMN),
            trickle.requireNumber(THREE_INSTANCES_LABEL, PERCENTILE_95_COLUMN)));
  }

  private String idleRow() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    return formatRow(
        "What does an idle outbox cost?",
        format(
            "%.0f round trips to the database a second",
            trickle.requireNumber(ONE_INSTANCE_LABEL, IDLE_ROUND_TRIPS_COLUMN)),
        format(
            "three instances: %.0f round trips a second in all",
            trickle.requireNumber(THREE_INSTANCES_LABEL, IDLE_ROUND_TRIPS_COLUMN)));
  }

  private String bareClientRow() {
    ParsedResultTable sends = findResultTable("send-kafka", "pipelined");
    ParsedResultTable reads = findResultTable("consume-far-kafka", "2 ms away");
    String bowline = "1,024 | Bowline";
    String bareProducer = "1,024 | bare, tuned";
    String bareConsumer = "1,024 | bare, automatic commits";
    return formatRow(
        "What does it add to Kafka's bare client?",
        format(
            "%.1f µs of processor time to send a message, and %.1f µs to receive it",
            sends.cpuMicros(bowline) - sends.cpuMicros(bareProducer),
            reads.cpuMicros(bowline) - reads.cpuMicros(bareConsumer)),
        format(
            "at full speed it sends at %.2f times the bare client's rate (%.2f times with messages"
                + " of 100 bytes), and receives at %.2f times its rate",
            sends.ratio(bowline, bareProducer),
            sends.ratio("100 | Bowline", "100 | bare, tuned"),
            reads.ratio(bowline, bareConsumer)));
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(
        BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1),
        title);
  }

  private static String format(String text, Object... figures) {
    return String.format(Locale.ROOT, text, figures);
  }

  private static String formatRow(String... cells) {
    return "| " + String.join(" | ", cells) + " |\n";
  }
}
