// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The harness runs through on the real brokers; see {@link BenchmarksTest}. */
@Tag("long")
final class BenchmarksIT {

  @Test
  void kafkaIsMeasured() throws Exception {
    String printed = BenchmarksTest.printed("send", "kafka");
    assertEquals(3, BenchmarksTest.lines(printed, "bare"), printed);
    assertEquals(1, BenchmarksTest.lines(printed, "hand-written"), printed);
    assertEquals(3, BenchmarksTest.lines(printed, "Bowline"), printed);
    assertEquals(2, BenchmarksTest.lines(printed, "Spring"), printed);
    assertEquals(2, BenchmarksTest.lines(printed, "with Actuator"), printed);
  }

  @Test
  void rabbitIsMeasured() throws Exception {
    String printed = BenchmarksTest.printed("send", "rabbitmq");
    assertEquals(3, BenchmarksTest.lines(printed, "bare"), printed);
    assertEquals(6, BenchmarksTest.lines(printed, "Bowline"), printed);
    assertEquals(3, BenchmarksTest.lines(printed, "Spring"), printed);
  }

  @Test
  void rocketIsMeasured() throws Exception {
    String printed = BenchmarksTest.printed("send", "rocketmq");
    assertEquals(5, BenchmarksTest.lines(printed, "bare"), printed);
    assertEquals(3, BenchmarksTest.lines(printed, "Bowline"), printed);
  }

  @Test
  void readersOfKafkaAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("consume", "kafka");
    assertEquals(1, BenchmarksTest.lines(printed, "bare"), printed);
    assertEquals(4, BenchmarksTest.lines(printed, "hand-written"), printed);
    assertEquals(2, BenchmarksTest.lines(printed, "Bowline"), printed);
    assertEquals(1, BenchmarksTest.lines(printed, "ceiling"), printed);
  }

  @Test
  void readersOfRabbitAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("consume", "rabbitmq");
    assertEquals(3, BenchmarksTest.lines(printed, "bare"), printed);
    assertEquals(3, BenchmarksTest.lines(printed, "Bowline"), printed);
  }

  @Test
  void readersOfRocketAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("consume", "rocketmq");
    assertEquals(2, BenchmarksTest.lines(printed, "PushConsumer"), printed);
    assertEquals(1, BenchmarksTest.lines(printed, "Bowline"), printed);
  }

  @Test
  void quietServicesAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("quiet", "all");
    assertEquals(3, Collections.frequency(ways(printed), "Bowline"), printed);
    assertEquals(
        List.of(
            "Spring Kafka, on loopback",
            "Spring Kafka, 20 ms away",
            "Bowline's starter, on loopback",
            "Bowline's starter, 20 ms away",
            "Spring Kafka",
            "Bowline's starter"),
        waysOfStart(printed, "Kafka"),
        printed);
    for (String broker : List.of("RabbitMQ", "RocketMQ")) {
      assertEquals(
          List.of(
              "Bowline's starter, on loopback",
              "Bowline's starter, 20 ms away",
              "Bowline's starter"),
          waysOfStart(printed, broker),
          printed);
    }
  }

  private static List<String> waysOfStart(String printed, String broker) {
    String tables = printed.substring(printed.indexOf("listeners on " + broker));
    return ways(tables.split("\n### ", 2)[0]);
  }

  @Test
  void effectsAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("effects", "all");
    List<String> all = ways(printed);
    assertEquals("plain threads, JDBC batches with deduplication", all.getFirst(), printed);
    assertEquals("Bowline's inbox, across keys", all.get(3), printed);
    assertEquals(5, all.size(), printed);
  }

  @Test
  void theOutboxIsMeasured() throws Exception {
    String printed = BenchmarksTest.printed("outbox", "none");
    assertEquals(
        List.of(
            "poller, 1 key",
            "Bowline, 1 key",
            "poller, %,d keys".formatted(10_000),
            "Bowline, %,d keys".formatted(10_000),
            "Bowline, 1 instance",
            "Bowline, 3 instances",
            "Bowline, 10 instances",
            "bare H2, no relay",
            "Bowline",
            "Bowline, not forced",
            "bare H2, no relay",
            "Bowline",
            "Bowline, not forced"),
        ways(printed),
        printed);
  }

  @Test
  void springServicesAreMeasured() throws Exception {
    String printed = BenchmarksTest.printed("spring", "none");
    List<String> orders =
        List.of(
            "hand-written",
            "Bowline's starter",
            "gruelbox",
            "Namastack",
            "Spring Modulith",
            "no outbox, no inbox",
            "Bowline's starter, recommended",
            "Bowline in plain Java",
            "hand-written, again",
            "hand-written, JPA",
            "Bowline's starter, JPA");
    List<String> far =
        List.of(
            "hand-written", "Bowline's starter", "gruelbox", "Namastack", "no outbox, no inbox");
    List<String> backlogs =
        List.of(
            "hand-written", "Bowline's starter", "Bowline's starter, 16 messages in a transaction");
    List<String> maria =
        List.of(
            "hand-written",
            "Bowline's starter",
            "Bowline's starter, tuned",
            "hand-written, tuned",
            "hand-written, again");
    // Each table of rates is followed by one of requests, and at 2 ms by one of the first minute.
    assertEquals(
        Stream.of(
                orders, orders, orders, far, far, backlogs, backlogs, backlogs, maria, maria, maria)
            .flatMap(List::stream)
            .toList(),
        ways(printed),
        printed);
  }

  /** The first cells of all lines. */
  private static List<String> ways(String printed) {
    return printed
        .lines()
        .filter(line -> line.startsWith("| ") && !line.startsWith("| who"))
        .map(line -> line.substring(2, line.indexOf(" |", 2)))
        .toList();
  }
}
