// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

/** Measures mechanisms for exactly-once effects, and prints the tables as Markdown. */
public final class ExactlyOnceBenchmarkRunner {
  /**
   * The number of selects in a medium-sized transaction, in addition to an update and an insert.
   */
  private static final int MEDIUM_TRANSACTION_SELECTS = 3;

  private ExactlyOnceBenchmarkRunner() {}

  /**
   * Runs the Kafka scenario if Kafka is selected, and the scenarios of all stores unless Kafka is
   * the only selected broker.
   */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
    out.printf("%n## Effects once%n");
    ScenarioRunner runner = new ScenarioRunner(options, out, "effects/s");
    if (options.brokers().contains("kafka")) {
      runner.runScenario(() -> new KafkaInboxScenario(options.measurementDuration()));
    }
    if (options.brokers().equals(List.of("kafka"))) {
      return;
    }
    List<ScenarioRunner.Opener> openers =
        List.of(
            () -> InboxScenario.onPostgres(0),
            () -> InboxScenario.onPostgres(MEDIUM_TRANSACTION_SELECTS),
            () -> InboxScenario.onMariaDb(0),
            () -> InboxScenario.onMariaDb(MEDIUM_TRANSACTION_SELECTS),
            RedisDedupeScenario::new,
            () -> new InboxPurgeScenario(rowsToPurge(options)));
    for (ScenarioRunner.Opener opener : openers) {
      runner.runScenario(opener);
    }
  }

  /**
   * The number of expired inbox rows to purge: as many as a busy service has, or fewer for short
   * measurements.
   */
  private static int rowsToPurge(BenchmarkOptions options) {
    return options.measurementDuration().compareTo(Duration.ofSeconds(1)) < 0 ? 10_000 : 1_000_000;
  }
}
