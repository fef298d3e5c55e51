// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.testkit.servers.LocalMongo;
import java.io.PrintStream;
import java.util.List;

/** Measures the outbox on PostgreSQL and Kafka, and prints its tables as Markdown. */
public final class OutboxBenchmarkRunner {
  /**
   * The number of selects in a medium-sized transaction, in addition to an update and an insert.
   */
  private static final int MEDIUM_TRANSACTION_SELECTS = 3;

  private OutboxBenchmarkRunner() {}

  /**
   * Measures the cost of appending, the throughput of one relay, its delay, scheduled sends, the
   * effect of network latency, the whole path of an order, and a durable producer.
   */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
    out.printf("%n## The outbox%n");
    ScenarioRunner appends = new ScenarioRunner(options, out, "transactions/s");
    appends.runScenario(() -> new OutboxAppendScenario(0));
    appends.runScenario(() -> new OutboxAppendScenario(MEDIUM_TRANSACTION_SELECTS));
    new ScenarioRunner(options, out, "messages/s").runScenario(OutboxDrainScenario::new);
    if (LocalMongo.isInstalled()) {
      new ScenarioRunner(options, out, "messages/s").runScenario(MongoDrainScenario::new);
    } else {
      out.printf("%nMongoDB is not measured: install it with scripts/mongodb.%n");
    }
    new OutboxLatencyScenario(options, out).run();
    new ScenarioRunner(options, out, "messages/s")
        .runScenario(() -> new ScheduledDrainScenario(options.measurementDuration()));
    new ScheduledSendLatencyScenario(options, out).run();
    ScenarioRunner messages = new ScenarioRunner(options, out, "messages/s");
    messages.runScenario(
        () -> new RemoteOutboxDrainScenario(2, OutboxDrainScenario.FAST_BACKLOG_PER_SECOND));
    messages.runScenario(
        () -> new RemoteOutboxDrainScenario(20, OutboxDrainScenario.FAST_BACKLOG_PER_SECOND / 2));
    new ScenarioRunner(options, out, "orders/s").runScenario(OrderToInvoiceScenario::new);
    new LowTrafficOutboxScenario(options, out).run();
    List<DurableVersion> versions = DurableVersion.loadAll();
    messages.runScenario(() -> new DurableProducerScenario(versions, 1));
    messages.runScenario(() -> new DurableProducerScenario(versions, 16));
  }
}
