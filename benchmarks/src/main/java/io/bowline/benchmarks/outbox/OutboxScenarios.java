// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.Options;
import io.bowline.testkit.servers.LocalMongo;
import java.io.PrintStream;

/** Measures the outbox on PostgreSQL and Kafka, and prints its tables as Markdown. */
public final class OutboxScenarios {
  /**
   * The number of selects in a medium-sized transaction, in addition to an update and an insert.
   */
  private static final int MEDIUM_TRANSACTION_SELECTS = 3;

  private OutboxScenarios() {}

  /**
   * Measures the cost of appending, the throughput of one relay, its delay, scheduled sends, the
   * effect of network latency, the whole path of an order, and a durable producer.
   */
  public static void run(Options options, PrintStream out) throws Exception {
    out.printf("%n## The outbox%n");
    ScenarioRunner appends = new ScenarioRunner(options, out, "transactions/s");
    appends.runScenario(() -> new AppendScenario(0));
    appends.runScenario(() -> new AppendScenario(MEDIUM_TRANSACTION_SELECTS));
    new ScenarioRunner(options, out, "messages/s").runScenario(DrainScenario::new);
    if (LocalMongo.isInstalled()) {
      new ScenarioRunner(options, out, "messages/s").runScenario(MongoDrainScenario::new);
    } else {
      out.printf("%nMongoDB is not measured: install it with scripts/mongodb.%n");
    }
    new LatencyScenario(options, out).run();
    new ScenarioRunner(options, out, "messages/s")
        .runScenario(() -> new ScheduledDrainScenario(options.turnDuration()));
    new DueScenario(options, out).run();
    ScenarioRunner messages = new ScenarioRunner(options, out, "messages/s");
    messages.runScenario(() -> new FarDrainScenario(2, DrainScenario.FAST_BACKLOG_PER_SECOND));
    messages.runScenario(() -> new FarDrainScenario(20, DrainScenario.FAST_BACKLOG_PER_SECOND / 2));
    new ScenarioRunner(options, out, "orders/s").runScenario(OrderScenario::new);
    new TrickleScenario(options, out).run();
    messages.runScenario(DurableScenario::new);
  }
}
