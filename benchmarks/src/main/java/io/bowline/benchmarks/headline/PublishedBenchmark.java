// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A run of a benchmark whose tables are published in the results.
 *
 * @param name selects it on the command line, and marks its place in the results
 * @param commandLineOptions with as many warm-ups as its rates need to stop rising
 * @param contestantPattern selects its contestants; empty for all
 * @param chartRows what the chart shows of it
 */
record PublishedBenchmark(
    String name,
    String commandLineOptions,
    String contestantPattern,
    List<ChartBarSpec> chartRows) {
  private static final String BOWLINE_1_KIB_LABEL = "1,024 | Bowline";
  private static final String BARE_KAFKA_LABEL = "the bare client, same settings";

  static final List<PublishedBenchmark> ALL =
      List.of(
          new PublishedBenchmark(
              "spring",
              "spring none --seconds 5 --rounds 7 --warm-ups 6",
              "^An order",
              List.of(
                  new ChartBarSpec(
                      "an order through a Spring service with outbox and inbox",
                      "hand-written, unordered",
                      "An order",
                      "Bowline's starter",
                      List.of("gruelbox", "Spring Modulith")))),
          new PublishedBenchmark(
              "spring-mariadb",
              "spring none --seconds 5 --rounds 7 --warm-ups 6",
              "^MariaDB",
              List.of()),
          new PublishedBenchmark(
              "spring-backlog",
              "spring none --seconds 2 --rounds 5 --warm-ups 10",
              "^A backlog",
              List.of()),
          new PublishedBenchmark(
              "outbox",
              "outbox none --seconds 2 --rounds 7 --warm-ups 10",
              "^Draining",
              List.of(
                  new ChartBarSpec(
                      "draining an outbox",
                      "a poller with equal batches, unordered",
                      "Draining",
                      "Bowline, 10,000 keys"))),
          new PublishedBenchmark(
              "inbox",
              "effects kafka --seconds 1 --rounds 9 --warm-ups 40",
              "JDBC batches",
              List.of(
                  new ChartBarSpec(
                      "from Kafka to a local PostgreSQL, inbox with batches",
                      "hand-written batches with deduplication",
                      "From Kafka",
                      "Bowline's inbox, across keys, JDBC batches"))),
          new PublishedBenchmark(
              "send-kafka",
              "send kafka --sizes 100,1024 --seconds 1 --rounds 11 --warm-ups 13",
              "^pipelined:",
              List.of(
                  new ChartBarSpec(
                      "sending to Kafka", BARE_KAFKA_LABEL, "pipelined", BOWLINE_1_KIB_LABEL),
                  new ChartBarSpec(
                      "sending to Kafka, 100 B", BARE_KAFKA_LABEL, "pipelined", "100 | Bowline"))),
          new PublishedBenchmark(
              "send-metrics",
              "send kafka --sizes 100 --seconds 1 --rounds 7 --warm-ups 12",
              "^with metrics",
              List.of()),
          new PublishedBenchmark(
              "send-rabbitmq",
              "send rabbitmq --sizes 1024 --seconds 2 --rounds 7 --warm-ups 6",
              "window 1,000: [^,]*$",
              List.of(
                  new ChartBarSpec(
                      "sending to RabbitMQ", "the bare client", "pipelined", BOWLINE_1_KIB_LABEL))),
          new PublishedBenchmark(
              "consume-kafka",
              "consume kafka --sizes 1024 --seconds 1 --rounds 9 --warm-ups 12",
              "^nothing",
              List.of(
                  new ChartBarSpec(
                      "consuming from Kafka, empty handler",
                      "the bare client, automatic commits",
                      "nothing to do",
                      BOWLINE_1_KIB_LABEL))),
          new PublishedBenchmark(
              "handlers",
              "consume kafka --sizes 1024 --seconds 2 --rounds 3 --warm-ups 6",
              "^5 ms.*, 64",
              List.of(
                  new ChartBarSpec(
                      "consuming from Kafka, 64 handlers of 5 ms",
                      "the Parallel Consumer, 64 threads",
                      "5 ms",
                      BOWLINE_1_KIB_LABEL + ", 64 handlers"))),
          new PublishedBenchmark(
              "consume-rabbitmq",
              "consume rabbitmq --sizes 1024 --seconds 0.6 --rounds 9 --warm-ups 3",
              "^2 ms away",
              List.of()),
          new PublishedBenchmark("pauses", "pauses", "", List.of()),
          new PublishedBenchmark("file", "file", "", List.of()),
          new PublishedBenchmark(
              "trickle", "outbox none --seconds 13 --rounds 5", "^A trickle", List.of()),
          new PublishedBenchmark(
              "durable",
              "outbox none --seconds 2 --rounds 5 --warm-ups 7",
              "^A durable",
              List.of()),
          new PublishedBenchmark(
              "send-rocketmq",
              "send rocketmq --sizes 1024 --seconds 2 --rounds 7 --warm-ups 12",
              "^pipelined, 64",
              List.of()),
          new PublishedBenchmark(
              "consume-rocketmq",
              "consume rocketmq --sizes 1024 --seconds 2 --rounds 3 --warm-ups 2",
              "",
              List.of()),
          new PublishedBenchmark(
              "quiet",
              "quiet all --seconds 3 --rounds 3 --warm-ups 2",
              "^(A burst|20 quiet)",
              List.of()),
          new PublishedBenchmark(
              "start", "quiet kafka --seconds 15 --rounds 3 --warm-ups 0", "^The start", List.of()),
          new PublishedBenchmark(
              "start-rabbitmq",
              "quiet rabbitmq --seconds 15 --rounds 3 --warm-ups 0",
              "^The start",
              List.of()),
          new PublishedBenchmark(
              "start-rocketmq",
              "quiet rocketmq --seconds 15 --rounds 3 --warm-ups 0",
              "^The start",
              List.of()));

  List<String> arguments() {
    Stream<String> selection =
        contestantPattern.isEmpty() ? Stream.of() : Stream.of("--only", contestantPattern);
    return Stream.concat(Stream.of(commandLineOptions.split(" ")), selection).toList();
  }

  /**
   * Finds this benchmark's section in the text of RESULTS.md. Group 1 of the match is its content.
   */
  Matcher findResultsSection(String results) {
    Matcher part =
        Pattern.compile("(?s)<!-- measured: " + name + " -->\n(.*?)<!-- end -->").matcher(results);
    if (!part.find()) {
      throw new IllegalStateException("The results have no part for " + name);
    }
    return part;
  }
}
