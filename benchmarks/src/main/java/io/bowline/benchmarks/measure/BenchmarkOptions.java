// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The options of the benchmarks' command line.
 *
 * @param brokers the brokers, of {@code kafka}, {@code rabbitmq}, {@code rocketmq}, {@code none}
 * @param bodySizes bytes of a body
 * @param measurementDuration the length of one timed measurement of one contestant
 * @param rounds the number of measurements that count for each contestant
 * @param warmUps the number of discarded measurements before them
 * @param contestantPattern selects contestants whose {@code comparison: name} matches this pattern
 * @param printsThreadCosts whether to print the cost of threads
 * @param benchmarkKinds what is measured
 * @param seed chooses the moments of the events in the benchmark {@code pauses}
 */
public record BenchmarkOptions(
    List<String> brokers,
    List<Integer> bodySizes,
    Duration measurementDuration,
    int rounds,
    int warmUps,
    Optional<Pattern> contestantPattern,
    boolean printsThreadCosts,
    Set<BenchmarkKind> benchmarkKinds,
    long seed) {

  /** The kinds of benchmark that the command line can select. */
  public enum BenchmarkKind {
    /** Measures producers. */
    SEND,
    /** Measures consumers. */
    CONSUME,
    /**
     * Measures idle consumers, bursts of sends after an idle period, and the start of a service.
     */
    QUIET,
    /** Measures the inbox between Kafka and PostgreSQL. */
    EFFECTS,
    /** A database's outbox, and its delivery to Kafka. */
    OUTBOX,
    /** The size of a durable producer's file. */
    FILE,
    /** The time of {@code bowline reconcile} for a million kept messages. */
    RECONCILE,
    /** Whole Spring Boot services, on PostgreSQL and Kafka. */
    SPRING,
    /** The delays of orders in deployments, crashes and failures. */
    PAUSES
  }

  private static final List<String> ALL_BROKERS = List.of("kafka", "rabbitmq", "rocketmq");

  /** The usage text. */
  public static final String USAGE =
      """
      benchmarks/run [send|consume|quiet|effects|outbox|file|reconcile|spring] [kafka|rabbitmq|rocketmq|none|all] [--quick]
                     [--sizes 100,1024,10240] [--seconds 4] [--rounds 7] [--warm-ups 3] [--only pattern] [--threads]
      benchmarks/run pauses [kafka|rabbitmq|rocketmq|all] [--only pattern] [--seed 1]
      benchmarks/run headline [spring] [spring-5ms] [spring-mariadb] [send-kafka] [--seconds n] [--rounds n] [--warm-ups n]
      benchmarks/run jmh [what JMH takes]\
      """;

  /**
   * Reads a command line.
   *
   * @throws IllegalArgumentException if a part of it is not understood
   */
  public static BenchmarkOptions parse(String... args) {
    boolean quick = Arrays.asList(args).contains("--quick");
    Set<String> brokers = new LinkedHashSet<>();
    List<Integer> sizes = quick ? List.of(100, 1024) : List.of(100, 1024, 10_240);
    double seconds = quick ? 1 : 4;
    int rounds = quick ? 3 : 7;
    int warmUps = quick ? 2 : 3;
    Optional<Pattern> only = Optional.empty();
    boolean threads = false;
    long seed = 1;
    Set<BenchmarkKind> kinds = EnumSet.noneOf(BenchmarkKind.class);
    Deque<String> rest = new ArrayDeque<>(Arrays.asList(args));
    while (!rest.isEmpty()) {
      String option = rest.pop();
      switch (option) {
        case "--quick" -> {}
        case "--threads" -> threads = true;
        case "send",
            "consume",
            "quiet",
            "effects",
            "outbox",
            "file",
            "reconcile",
            "spring",
            "pauses" ->
            kinds.add(BenchmarkKind.valueOf(option.toUpperCase(Locale.ROOT)));
        case "all" -> brokers.addAll(ALL_BROKERS);
        case "kafka", "rabbitmq", "rocketmq", "none" -> brokers.add(option);
        case "--sizes" ->
            sizes =
                Arrays.stream(takeOptionValue(option, rest).split(","))
                    .map(Integer::valueOf)
                    .toList();
        case "--seconds" -> seconds = Double.parseDouble(takeOptionValue(option, rest));
        case "--rounds" -> rounds = Integer.parseInt(takeOptionValue(option, rest));
        case "--warm-ups" -> warmUps = Integer.parseInt(takeOptionValue(option, rest));
        case "--seed" -> seed = Long.parseLong(takeOptionValue(option, rest));
        case "--only" -> only = Optional.of(Pattern.compile(takeOptionValue(option, rest)));
        default -> throw new IllegalArgumentException("Not known: " + option + "\n" + USAGE);
      }
    }
    Duration time = Duration.ofMillis((long) (seconds * 1000));
    return new BenchmarkOptions(
        brokers.isEmpty() ? ALL_BROKERS : List.copyOf(brokers),
        sizes,
        time,
        rounds,
        warmUps,
        only,
        threads,
        kinds.isEmpty() ? EnumSet.of(BenchmarkKind.SEND, BenchmarkKind.CONSUME) : kinds,
        seed);
  }

  private static String takeOptionValue(String option, Deque<String> rest) {
    if (rest.isEmpty()) {
      throw new IllegalArgumentException(option + " needs a value\n" + USAGE);
    }
    return rest.pop();
  }

  /**
   * Returns the implementations that the command line selects for the named comparison. If it
   * leaves out a baseline, the first selected contestant that had that baseline takes its place.
   */
  public <T> List<NamedContestant<T>> selectContestants(
      String comparisonName, List<NamedContestant<T>> entries) {
    Map<String, String> substitutes = new HashMap<>();
    List<NamedContestant<T>> selected = new ArrayList<>();
    for (NamedContestant<T> entry : entries) {
      if (isSelected(comparisonName, entry.name())) {
        String baseline =
            isSelected(comparisonName, entry.baselineName())
                ? entry.baselineName()
                : substitutes.computeIfAbsent(entry.baselineName(), _ -> entry.name());
        selected.add(new NamedContestant<>(entry.name(), baseline, entry.implementation()));
      }
    }
    return selected;
  }

  /** Whether the command line selects this implementation for the named comparison. */
  public boolean isSelected(String comparisonName, String name) {
    return contestantPattern.isEmpty()
        || contestantPattern.get().matcher(comparisonName + ": " + name).find();
  }
}
