// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.effects;

import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.Options;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

/** Measures mechanisms for exactly-once effects, and prints the tables as Markdown. */
public final class Effects {
  /**
   * The number of selects in a medium-sized transaction, in addition to an update and an insert.
   */
  private static final int FEW_READS = 3;

  private Effects() {}

  /** Measures from Kafka if that broker is chosen, and on all stores unless only it is. */
  public static void run(Options options, PrintStream out) throws Exception {
    out.printf("%n## Effects once%n");
    ScenarioRunner runner = new ScenarioRunner(options, out, "effects/s");
    if (options.brokers().contains("kafka")) {
      runner.play(() -> new KafkaInboxScenario(options.time()));
    }
    if (options.brokers().equals(List.of("kafka"))) {
      return;
    }
    List<ScenarioRunner.Opener> openers =
        List.of(
            () -> InboxScenario.onPostgres(0),
            () -> InboxScenario.onPostgres(FEW_READS),
            () -> InboxScenario.onMariaDb(0),
            () -> InboxScenario.onMariaDb(FEW_READS),
            RedisScenario::new,
            () -> new PurgeScenario(oldRows(options)));
    for (ScenarioRunner.Opener opener : openers) {
      runner.play(opener);
    }
  }

  /** The number of old rows of a busy service, reduced for short runs. */
  private static int oldRows(Options options) {
    return options.time().compareTo(Duration.ofSeconds(1)) < 0 ? 10_000 : 1_000_000;
  }
}
