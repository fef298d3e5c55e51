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
 * @param options with as many warm-ups as its rates need to stop rising
 * @param only selects its contestants; empty for all
 * @param rows what the README shows of it
 */
record Run(String name, String options, String only, List<Row> rows) {
  private static final String KIB = "1,024 | Bowline";
  private static final String SPRING_KAFKA = "Spring Kafka";
  private static final String SPRING_AMQP = "Spring AMQP";
  private static final String POLLER = "a plain poller, unordered";

  static final List<Run> ALL =
      List.of(
          new Run(
              "send-kafka",
              "send kafka --sizes 100,1024 --seconds 1 --rounds 9 --warm-ups 4",
              "^pipelined:",
              List.of(
                  new Row("sending to Kafka", SPRING_KAFKA, "pipelined", KIB),
                  new Row("sending to Kafka, 100 B", SPRING_KAFKA, "pipelined", "100 | Bowline"))),
          new Run(
              "send-rabbitmq",
              "send rabbitmq --sizes 1024 --seconds 1 --rounds 5 --warm-ups 3",
              "window 1,000: [^,]*$",
              List.of(new Row("sending to RabbitMQ", SPRING_AMQP, "pipelined", KIB))),
          new Run(
              "consume-kafka",
              "consume kafka --sizes 1024 --seconds 1 --rounds 7 --warm-ups 7",
              "^nothing",
              List.of(
                  new Row(
                      "consuming from Kafka, empty handler", SPRING_KAFKA, "nothing to do", KIB))),
          new Run(
              "handlers",
              "consume kafka --sizes 1024 --seconds 2 --rounds 3 --warm-ups 2",
              "^5 ms.*, 64",
              List.of(
                  new Row(
                      "consuming from Kafka, 64 handlers of 5 ms",
                      "the Parallel Consumer",
                      "5 ms",
                      KIB + ", 64 handlers"))),
          new Run(
              "consume-far-kafka",
              "consume kafka --sizes 1024 --seconds 1 --rounds 5 --warm-ups 2",
              "ms away",
              List.of(
                  new Row(
                      "consuming from Kafka 2 ms away, empty handler",
                      SPRING_KAFKA,
                      "2 ms away",
                      KIB))),
          new Run(
              "gap-store",
              "consume kafka --sizes 1024 --seconds 1 --rounds 5 --warm-ups 3",
              "^a gap store",
              List.of()),
          new Run(
              "consume-rabbitmq",
              "consume rabbitmq --sizes 1024 --seconds 0.6 --rounds 9 --warm-ups 3",
              "^2 ms away",
              List.of(
                  new Row(
                      "consuming from RabbitMQ 2 ms away, empty handler",
                      SPRING_AMQP,
                      "2 ms away",
                      KIB))),
          new Run(
              "uneven",
              "uneven kafka --sizes 1024 --seconds 2 --rounds 3 --warm-ups 1",
              "^runs|^Zipf",
              List.of(
                  new Row(
                      "runs of one key from Kafka, 64 handlers of 5 ms",
                      "a thread for each of 16 partitions",
                      "runs",
                      "Bowline, 64 handlers"))),
          new Run(
              "inbox",
              "effects kafka --seconds 1 --rounds 7 --warm-ups 7",
              "JDBC batches",
              List.of(
                  new Row(
                      "Kafka to PostgreSQL, inbox with batches",
                      "hand-written batches with deduplication",
                      "From Kafka",
                      "Bowline's inbox, across keys, JDBC batches"))),
          new Run(
              "outbox",
              "outbox none --seconds 2 --rounds 3 --warm-ups 2",
              "^Draining.* 2 ms away",
              List.of(
                  new Row(
                      "outbox to Kafka 2 ms away, 10,000 keys",
                      POLLER,
                      "Draining",
                      "Bowline, 10,000 keys"),
                  new Row(
                      "outbox to Kafka 2 ms away, one key", POLLER, "Draining", "Bowline, 1 key"))),
          new Run(
              "order",
              "outbox none --seconds 4 --rounds 5 --warm-ups 5",
              "^An order",
              List.of(
                  new Row(
                      "an order through outbox, Kafka and inbox, 2 ms away",
                      "hand-written, unordered",
                      "An order",
                      "Bowline, as recommended"))),
          new Run("trickle", "outbox none --seconds 13 --rounds 5", "^A trickle", List.of()),
          new Run(
              "append",
              "outbox none --seconds 1 --rounds 5 --warm-ups 2",
              "^Appending.* 2 statements",
              List.of()),
          new Run(
              "durable",
              "outbox none --seconds 2 --rounds 5 --warm-ups 7",
              "^A durable",
              List.of()),
          new Run(
              "send-rocketmq",
              "send rocketmq --sizes 1024 --seconds 2 --rounds 5 --warm-ups 4",
              "^pipelined, 64",
              List.of()),
          new Run(
              "consume-rocketmq",
              "consume rocketmq --sizes 1024 --seconds 2 --rounds 3 --warm-ups 2",
              "",
              List.of()),
          new Run("quiet", "quiet all --seconds 3 --rounds 3 --warm-ups 2", "", List.of()));

  List<String> arguments() {
    Stream<String> selection = only.isEmpty() ? Stream.of() : Stream.of("--only", only);
    return Stream.concat(Stream.of(options.split(" ")), selection).toList();
  }

  /** Its part of the results, as group 1. */
  Matcher in(String results) {
    Matcher part =
        Pattern.compile("(?s)<!-- measured: " + name + " -->\n(.*?)<!-- end -->").matcher(results);
    if (!part.find()) {
      throw new IllegalStateException("The results have no part for " + name);
    }
    return part;
  }
}
