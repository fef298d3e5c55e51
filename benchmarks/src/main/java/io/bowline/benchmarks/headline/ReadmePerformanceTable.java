// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.Locale;

/** Builds the README's table from the text of RESULTS.md, with one figure in a cell. */
record ReadmePerformanceTable(String resultsMarkdown) {
  static final String TABLE_HEADER =
      """
      | what is measured | Bowline | compared with | its figure | ratio |
      |---|--:|---|--:|--:|
      """;

  private static final int MEDIAN_DELAY_COLUMN = 0;
  private static final int IDLE_ROUND_TRIPS_COLUMN = 5;

  String toMarkdown() {
    return TABLE_HEADER + orderRows() + drainRows() + bareClientRows() + quietServiceRows();
  }

  private String orderRows() {
    ParsedResultTable orders = findResultTable("spring", "An order");
    String starter = "Bowline's starter";
    double rate = orders.rate(starter);
    String perSecond = "Orders a second, through outbox and inbox";
    return compare(perSecond, rate, "hand-written code", orders.rate("hand-written"))
        + compare("", rate, "the same, with order per key", orders.rate("hand-written, in order"))
        + compare("", rate, "gruelbox", orders.rate("gruelbox"))
        + compare("", rate, "Spring Modulith", orders.rate("Spring Modulith"))
        + alone("The same with JPA instead of JDBC", orders.rate(starter + ", JPA"))
        + alone("The same in plain Java", orders.rate("Bowline in plain Java"))
        + compare(
            "Microseconds of processor time for an order",
            orders.cpuMicros(starter),
            "hand-written code",
            orders.cpuMicros("hand-written"));
  }

  private String drainRows() {
    ParsedResultTable drains = findResultTable("outbox", "Draining");
    String poller = "a poller without order";
    return compare(
            "Messages a second that leave a full outbox",
            drains.rate("Bowline, 10,000 keys"),
            poller,
            drains.rate("poller, 10,000 keys"))
        + compare(
            "The same if all have one key",
            drains.rate("Bowline, 1 key"),
            poller,
            drains.rate("poller, 1 key"));
  }

  private String bareClientRows() {
    ParsedResultTable sends = findResultTable("send-kafka", "pipelined");
    ParsedResultTable reads = findResultTable("consume-kafka", "nothing to do");
    String bare = "the bare client";
    return compare(
            "Messages a second sent to Kafka",
            sends.rate("1,024 | Bowline"),
            bare,
            sends.rate("1,024 | bare, tuned"))
        + compare(
            "The same with messages of 100 bytes",
            sends.rate("100 | Bowline"),
            bare,
            sends.rate("100 | bare, tuned"))
        + compare(
            "Messages a second received from Kafka by an empty handler",
            reads.rate("1,024 | Bowline"),
            bare,
            reads.rate("1,024 | bare, automatic commits"));
  }

  private String quietServiceRows() {
    ParsedResultTable trickle = findResultTable("trickle", "A trickle");
    String oneInstance = "Bowline, 1 instance";
    return alone(
            "Milliseconds from a commit to the consumer, in a quiet service",
            trickle.requireNumber(oneInstance, MEDIAN_DELAY_COLUMN))
        + alone(
            "The same with three instances",
            trickle.requireNumber("Bowline, 3 instances", MEDIAN_DELAY_COLUMN))
        + alone(
            "Round trips a second of an idle outbox",
            trickle.requireNumber(oneInstance, IDLE_ROUND_TRIPS_COLUMN));
  }

  private ParsedResultTable findResultTable(String run, String title) {
    return ParsedResultTable.findInOutput(
        BenchmarkResultsUpdater.findBenchmark(run).findResultsSection(resultsMarkdown).group(1),
        title);
  }

  private static String compare(String what, double own, String baseline, double ofBaseline) {
    return String.format(
        Locale.ROOT,
        "| %s | %,.0f | %s | %,.0f | %.2f |\n",
        what,
        own,
        baseline,
        ofBaseline,
        own / ofBaseline);
  }

  private static String alone(String what, double own) {
    return String.format(Locale.ROOT, "| %s | %,.0f | | | |\n", what, own);
  }
}
