// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.letters;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Summarises dead letters on Kafka, each time in a new JVM with a heap of 128 MiB, and measures
 * that process from its start to its end.
 */
public final class SummaryScenario {
  private static final String GROUP = "billing";
  private static final int DEAD_LETTER_COUNT = 100_000;
  private static final int SEND_BATCH_SIZE = 1_000;
  private static final int MAX_ROUNDS = 3;
  private static final List<String> REASONS =
      List.of("no user u-%d", "the price of order %d is missing", "no answer within %d ms");
  private static final String SAMPLE_STACK_TRACE =
      "at shop.billing.Ledger.book(Ledger.java:120) < ".repeat(20);

  private record ProcessTimes(double elapsedSeconds, double cpuSeconds) {}

  private SummaryScenario() {}

  /** Prints the table; short runs use a hundredth of the letters. */
  public static void run(BenchmarkOptions options, PrintStream out)
      throws IOException, InterruptedException {
    String address = Servers.kafka().address();
    String topic = "dead-" + UUID.randomUUID();
    int size = options.bodySizes().get(0);
    int few =
        options.measurementDuration().compareTo(Duration.ofSeconds(1)) < 0
            ? DEAD_LETTER_COUNT / 100
            : DEAD_LETTER_COUNT;
    out.printf("%n## Summary of dead letters on Kafka, heap of 128 MiB%n%n");
    out.printf("Seconds: median (lowest to highest)%n%n");
    out.printf("| body, bytes | letters | elapsed | processor |%n|--:|--:|--:|--:|%n");
    int stored = 0;
    for (int letters : List.of(few, 10 * few)) {
      sendDeadLetters(address, topic, stored, letters, new byte[size]);
      stored = letters;
      List<ProcessTimes> rounds = new ArrayList<>();
      while (rounds.size() < Math.min(MAX_ROUNDS, options.rounds())) {
        rounds.add(measureSummaryInNewJvm(address, topic, letters));
      }
      out.printf(
          "| %d | %,d | %s | %s |%n",
          size,
          letters,
          formatMedianAndRange(rounds, ProcessTimes::elapsedSeconds),
          formatMedianAndRange(rounds, ProcessTimes::cpuSeconds));
    }
  }

  private static String formatMedianAndRange(
      List<ProcessTimes> rounds, ToDoubleFunction<ProcessTimes> part) {
    double[] sorted = rounds.stream().mapToDouble(part).sorted().toArray();
    return "%.1f (%.1f to %.1f)"
        .formatted(sorted[sorted.length / 2], sorted[0], sorted[sorted.length - 1]);
  }

  private static void sendDeadLetters(String address, String topic, int from, int to, byte[] body) {
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer(GROUP + ".dead-letters").open()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      for (int first = from; first < to; first += SEND_BATCH_SIZE) {
        List<Message> batch =
            IntStream.range(first, first + SEND_BATCH_SIZE)
                .mapToObj(i -> newDeadLetter(topic, i).body(body))
                .toList();
        if (!producer.sendAll(batch).join().allConfirmed()) {
          throw new IllegalStateException("Not all dead letters were stored in " + topic);
        }
      }
    }
  }

  private static Message newDeadLetter(String topic, int number) {
    return Message.to(topic)
        .key("user-" + number % 10_000)
        .headers(
            Map.of(
                DeadLetterHeaders.GROUP,
                GROUP,
                DeadLetterHeaders.TOPIC,
                "orders",
                DeadLetterHeaders.LANE,
                "0",
                DeadLetterHeaders.POSITION,
                Integer.toString(number),
                DeadLetterHeaders.ATTEMPTS,
                "5",
                DeadLetterHeaders.DEATHS,
                "1",
                DeadLetterHeaders.AT,
                Instant.now().toString(),
                DeadLetterHeaders.EXCEPTION,
                "shop.billing.BookingFailed",
                DeadLetterHeaders.REASON,
                REASONS.get(number % REASONS.size()).formatted(number),
                DeadLetterHeaders.STACK,
                SAMPLE_STACK_TRACE));
  }

  private static ProcessTimes measureSummaryInNewJvm(String address, String topic, int letters)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                System.getProperty("java.class.path"),
                SummaryScenario.class.getName(),
                address,
                topic,
                Integer.toString(letters))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader printed = process.inputReader()) {
      String millis = printed.lines().reduce("", (earlier, last) -> last);
      if (process.waitFor() != 0) {
        throw new IllegalStateException("The summary ended with status " + process.exitValue());
      }
      return new ProcessTimes((System.nanoTime() - start) / 1e9, Long.parseLong(millis) / 1e3);
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * The measured process; takes the address, the topic and the expected number of letters, and
   * prints its processor time in milliseconds.
   */
  public static void main(String[] args) {
    try (Bowline bowline = Patience.connect(args[0])) {
      DeadLetterSummary summary = bowline.replay(args[1], GROUP).summary(Duration.ofMinutes(30));
      if (!summary.complete()
          || summary.letters() != Long.parseLong(args[2])
          || summary.causes().size() != REASONS.size()) {
        throw new IllegalStateException("A wrong summary: " + summary);
      }
    }
    System.out.println(ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis());
  }
}
