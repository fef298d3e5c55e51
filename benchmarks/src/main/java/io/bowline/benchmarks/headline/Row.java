// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.regex.Pattern;

/**
 * A row of the headline: one contestant of a benchmark beside its baseline.
 *
 * @param name selects it on the command line
 * @param work what it measures, for readers; identifies it in the table
 * @param baseline to what it is compared, for readers
 * @param size the bytes of a body; 0 if the benchmark has its own
 * @param inReadme whether the project's README shows it too
 */
record Row(String name, String work, String baseline, Source source, int size, boolean inReadme) {
  private static final String BARE = "the bare client";
  private static final String HANDLERS = "Bowline, 64 handlers";
  private static final String SEND_KAFKA = "send kafka --seconds 2 --warm-ups 4";
  private static final String CONSUME_KAFKA = "consume kafka --seconds 2 --warm-ups 2";
  private static final Source SEND =
      new Source(SEND_KAFKA, "pipelined, linger 5", "bare", "Bowline");
  private static final Source SEND_ALL =
      new Source(SEND_KAFKA, "pipelined, linger 5", "bare", "Bowline, sendAll");

  static final List<Row> ALL =
      List.of(
          new Row("sendall", "`sendAll` to Kafka", BARE, SEND_ALL, 1024, true),
          new Row("sendall-100", "`sendAll` to Kafka, 100 B", BARE, SEND_ALL, 100, true),
          new Row("send", "`send` to Kafka", BARE, SEND, 1024, true),
          new Row("send-100", "`send` to Kafka, 100 B", BARE, SEND, 100, true),
          new Row(
              "send-rabbitmq",
              "`send` to RabbitMQ",
              BARE,
              new Source(
                  "send rabbitmq --seconds 2 --warm-ups 5",
                  "pipelined, window 1,000",
                  "bare",
                  "Bowline"),
              1024,
              false),
          new Row(
              "consume",
              "consuming from Kafka, 64 empty handlers",
              BARE,
              new Source(CONSUME_KAFKA, "nothing to do", "bare, commitSync per poll", HANDLERS),
              1024,
              true),
          new Row(
              "consume-5ms",
              "consuming from Kafka, 64 handlers of 5 ms",
              "64 threads that only sleep 5 ms",
              new Source(
                  CONSUME_KAFKA, "5 ms of work", "ceiling: 64 threads that wait 5 ms", HANDLERS),
              1024,
              true),
          new Row(
              "consume-rabbitmq",
              "consuming from RabbitMQ, 64 empty handlers",
              "the bare client, acknowledging 100 at once",
              new Source(
                  "consume rabbitmq --seconds 2 --warm-ups 5",
                  "nothing to do",
                  "bare, ack multiple per 100",
                  HANDLERS),
              1024,
              true),
          new Row(
              "consume-rocketmq",
              "consuming from RocketMQ, 64 empty handlers",
              "`PushConsumer`, without order",
              new Source(
                  "consume rocketmq --seconds 3 --warm-ups 5",
                  "nothing to do",
                  "PushConsumer, without order",
                  HANDLERS),
              1024,
              false),
          new Row(
              "inbox-batches",
              "Kafka to PostgreSQL: inbox, batches across keys",
              "a transaction per message, no deduplication",
              new Source(
                  "effects kafka --seconds 2 --warm-ups 4",
                  "From Kafka to PostgreSQL",
                  "plain threads, a transaction per message",
                  "Bowline's inbox, across keys"),
              0,
              true));

  /**
   * Where a benchmark prints a figure.
   *
   * @param run its side, its broker, and as many warm-ups as its rates need to stop rising; rows
   *     with the same are measured together
   * @param table how the title of its table begins
   */
  record Source(String run, String table, String yardstick, String contestant) {
    /** What {@code --only} needs for the two. */
    String only() {
      return "^%s.*: (%s|%s)$"
          .formatted(Pattern.quote(table), Pattern.quote(yardstick), Pattern.quote(contestant));
    }
  }
}
