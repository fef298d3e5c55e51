// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.faults;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * {@code ./demo faults}: one fault after another, in an order and with lengths that follow from a
 * seed.
 */
public final class FaultDemo {
  private static final Map<String, Supplier<Installation>> BROKERS =
      Map.of(
          "kafka",
          Installation::startKafka,
          "rabbitmq",
          Installation::startRabbitmq,
          "rocketmq",
          Installation::startRocketmq);

  /**
   * The duration of a long fault. It exceeds sessions and leases, so that other processes take over
   * from a frozen one.
   */
  private static final Duration LONG_FAULT_DURATION = Duration.ofSeconds(15);

  private static final Duration RUN_TIME_AFTER_FAULTS = Duration.ofSeconds(2);

  private FaultDemo() {}

  private record Options(
      String broker, int faultCount, int messages, int messagesPerSecond, int batch, int seed) {
    static Optional<Options> parse(List<String> arguments) {
      if (arguments.size() % 2 == 0 || !BROKERS.containsKey(arguments.getFirst())) {
        return Optional.empty();
      }
      Map<String, Integer> given = new HashMap<>();
      for (int at = 1; at < arguments.size(); at += 2) {
        if (!arguments.get(at).matches("--(faults|messages|rate|batch|seed)")
            || !arguments.get(at + 1).matches("[1-9]\\d{0,8}")) {
          return Optional.empty();
        }
        given.put(arguments.get(at), Integer.valueOf(arguments.get(at + 1)));
      }
      return Optional.of(
          new Options(
              arguments.getFirst(),
              given.getOrDefault("--faults", 10),
              given.getOrDefault("--messages", 30_000),
              given.getOrDefault("--rate", 200),
              given.getOrDefault("--batch", 1),
              given.getOrDefault("--seed", 1)));
    }
  }

  /** Takes the broker and the options. */
  public static void main(String[] args) throws IOException {
    Optional<Options> options = Options.parse(List.of(args));
    if (options.isEmpty()) {
      System.err.println(
          "Usage: demo faults kafka|rabbitmq|rocketmq [--faults N] [--messages N] [--rate N]"
              + " [--batch N] [--seed N], each N from 1");
      System.exit(2);
    }
    System.exit(run(options.orElseThrow()));
  }

  private static int run(Options options) throws IOException {
    System.out.printf("Starting a cluster of %s, PostgreSQL and PgBouncer …%n", options.broker);
    Installation broker = Objects.requireNonNull(BROKERS.get(options.broker)).get();
    Installation database = Installation.startDatabase();
    Path folder =
        Files.createTempDirectory(
            Files.createDirectories(Path.of("target")), "faults-" + options.broker + "-");
    Proof proof =
        new Proof(
            broker.address(), database.address(), options.messagesPerSecond, options.batch, folder);
    List<Fault> possible =
        Stream.of(broker.faults(), database.faults(), proof.childProcessFaults())
            .flatMap(List::stream)
            .toList();
    boolean complete;
    int status;
    try {
      complete = injectFaults(proof, possible, options);
    } finally {
      status = proof.stopAndAwaitExitStatus();
    }
    if (!complete) {
      System.out.printf("RESULT failed: the traffic did not recover with seed %d%n", options.seed);
      return Math.max(1, status);
    }
    System.out.printf(
        "RESULT %s after %d faults with seed %d%n",
        status == 0 ? "clean" : "not clean", options.faultCount, options.seed);
    return status;
  }

  /** Spreads the faults over the messages. Each kind occurs once before any is repeated. */
  private static boolean injectFaults(Proof proof, List<Fault> possibleFaults, Options options)
      throws IOException {
    Random random = new Random(options.seed);
    List<Fault> left = new ArrayList<>();
    for (long number = 1; number <= options.faultCount; number++) {
      if (!proof.awaitTraffic(options.messages * number / (options.faultCount + 1))) {
        return false;
      }
      if (left.isEmpty()) {
        left.addAll(possibleFaults);
      }
      Fault fault = left.remove(random.nextInt(left.size()));
      Duration length =
          random.nextInt(8) == 0 ? LONG_FAULT_DURATION : Duration.ofSeconds(random.nextInt(1, 5));
      proof.appendNote("Fault %d: %s (%d s)".formatted(number, fault.name(), length.toSeconds()));
      fault.begin().run();
      proof.waitWhileRunning(length);
      fault.end().run();
    }
    // bowline prove reports a clean run only if its last sends worked, so it must not end right
    // after a fault.
    return proof.awaitTraffic(options.messages)
        && proof.waitWhileRunning(RUN_TIME_AFTER_FAULTS)
        && proof.awaitTraffic(options.messages);
  }
}
