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
  private static final int FEW_READS = 3;

  private OutboxScenarios() {}

  /**
   * Measures the cost of appending, the throughput of one relay, its delay, scheduled sends, the
   * effect of distance, the whole path of an order, and a durable producer.
   */
  public static void run(Options options, PrintStream out) throws Exception {
    out.printf("%n## The outbox%n");
    ScenarioRunner appends = new ScenarioRunner(options, out, "transactions/s");
    appends.play(() -> new AppendScenario(0));
    appends.play(() -> new AppendScenario(FEW_READS));
    new ScenarioRunner(options, out, "messages/s").play(DrainScenario::new);
    if (LocalMongo.isInstalled()) {
      new ScenarioRunner(options, out, "messages/s").play(MongoDrainScenario::new);
    } else {
      out.printf("%nMongoDB is not measured: install it with scripts/mongodb.%n");
    }
    new LatencyScenario(options, out).run();
    new ScenarioRunner(options, out, "messages/s")
        .play(() -> new ScheduledDrainScenario(options.time()));
    new DueScenario(options, out).run();
    ScenarioRunner messages = new ScenarioRunner(options, out, "messages/s");
    messages.play(() -> new FarDrainScenario(2, DrainScenario.FAST));
    messages.play(() -> new FarDrainScenario(20, DrainScenario.FAST / 2));
    new ScenarioRunner(options, out, "orders/s").play(OrderScenario::new);
    new TrickleScenario(options, out).run();
    messages.play(DurableScenario::new);
  }
}
