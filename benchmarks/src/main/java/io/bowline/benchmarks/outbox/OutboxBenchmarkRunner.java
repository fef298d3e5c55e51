// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import java.io.PrintStream;

/** Measures the outbox on PostgreSQL and Kafka, and prints its tables as Markdown. */
public final class OutboxBenchmarkRunner {

  private OutboxBenchmarkRunner() {}

  /** Measures the throughput of one relay, its delay, and a durable producer. */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
    out.printf("%n## The outbox%n");
    ScenarioRunner messages = new ScenarioRunner(options, out, "messages/s");
    messages.runScenario(RemoteOutboxDrainScenario::new);
    new LowTrafficOutboxScenario(options, out).run();
    messages.runScenario(() -> new DurableProducerScenario(1));
    messages.runScenario(() -> new DurableProducerScenario(16));
  }
}
