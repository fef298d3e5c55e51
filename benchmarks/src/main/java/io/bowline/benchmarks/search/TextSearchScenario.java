// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/**
 * Runs {@code bowline find --text} on Kafka, each time in a new JVM with a heap of 256 MiB, and
 * measures that process from its start to its end. The topic is larger than the searched range.
 */
public final class TextSearchScenario {
  private static final int MESSAGE_COUNT = 250_000;
  private static final int SEND_BATCH_SIZE = 1_000;
  private static final int LANES = 12;

  /** Of the two messages with the text, only this one is among the newest 100,000. */
  private static final int WANTED_NUMBER = MESSAGE_COUNT - 99_000;

  private static final String TEXT = "order-4711";

  private TextSearchScenario() {}

  /** Prints one row for each body size and round. */
  public static void run(BenchmarkOptions options, PrintStream out)
      throws IOException, InterruptedException {
    String address = Servers.kafka().address();
    out.printf("%n## Search by text in the newest 100,000 messages on Kafka, heap of 256 MiB%n%n");
    out.printf(
        "| body, bytes | elapsed, s | user, s | system, s | load |%n|--:|--:|--:|--:|--:|%n");
    for (int size : options.bodySizes()) {
      String topic = "search-" + UUID.randomUUID();
      fillTopic(address, topic, size);
      for (int round = 0; round < options.rounds(); round++) {
        String times = timeSearch(address, topic);
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        out.printf("| %d | %s | %.1f |%n", size, times, load);
      }
    }
  }

  private static void fillTopic(String address, String topic, int size) {
    Random random = new Random(1);
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(LANES));
      List<Message> batch = new ArrayList<>();
      for (int number = 0; number < MESSAGE_COUNT; number++) {
        StringBuilder body = new StringBuilder();
        random.ints(size, 'a', 'z' + 1).forEach(body::appendCodePoint);
        body.append(number == 0 || number == WANTED_NUMBER ? TEXT : "");
        batch.add(
            Message.to(topic)
                .key("user-" + number % 10_000)
                .id("m-" + number)
                .text(body.toString()));
        if (batch.size() == SEND_BATCH_SIZE) {
          if (!producer.sendAll(batch).join().allConfirmed()) {
            throw new IllegalStateException("Not all messages were stored in " + topic);
          }
          batch = new ArrayList<>();
        }
      }
    }
  }

  /** Returns the elapsed, user and system time of a search, as cells of the table. */
  private static String timeSearch(String address, String topic)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of("bash", "-c", "TIMEFORMAT='%1R | %1U | %1S'; time \"$@\"", "bash"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-jar"));
    command.add(Path.of(System.getProperty("bowline.root"), "cli/target/bowline.jar").toString());
    command.addAll(
        List.of("find", address, topic, "--text", TEXT, "--bodies", "--no-dead-letters"));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
      process.waitFor();
      if (!printed.contains("m-" + WANTED_NUMBER + " ")
          || printed.contains("m-0 ")
          || !printed.contains("Checked: the list of groups; topic " + topic)) {
        throw new IllegalStateException("A wrong result: " + printed);
      }
      return printed.lines().reduce("", (earlier, last) -> last);
    } finally {
      process.destroyForcibly();
    }
  }
}
