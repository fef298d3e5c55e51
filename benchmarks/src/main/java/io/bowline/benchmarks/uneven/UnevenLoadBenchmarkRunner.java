// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.testkit.servers.Servers;
import java.io.PrintStream;

/** Runs the scenarios of uneven traffic that a broker has. */
public record UnevenLoadBenchmarkRunner(BenchmarkOptions options, PrintStream out) {
  /** Runs the scenarios of uneven traffic on one broker. */
  public void run(String broker) throws Exception {
    if (!broker.equals("rocketmq")) {
      try (UnevenLoadFixture fixture = openFixture(broker)) {
        for (int size : options.bodySizes()) {
          new UnevenLoadConsumerScenario(options, out, fixture, size).run();
        }
      }
    }
    if (options.isSelected(SlowLinkSendScenario.SCENARIO, "Bowline")) {
      measureSlowLink(broker);
    }
  }

  /** Measures the retry store on Kafka or RabbitMQ, with a database that waits for its disk. */
  public void runRetryStoreBenchmark(String broker) throws Exception {
    try (BenchmarkDatabase postgres = BenchmarkDatabase.startDurablePostgres(4);
        UnevenLoadFixture fixture = openFixture(broker)) {
      RetryStoreBenchmarkRunner reading =
          new RetryStoreBenchmarkRunner(options, out, fixture, postgres.dataSource());
      for (int size : options.bodySizes()) {
        reading.run(size, broker.equals("kafka") ? 250_000 : 20_000);
      }
    }
  }

  private static UnevenLoadFixture openFixture(String broker) throws Exception {
    return broker.equals("kafka") ? new KafkaUnevenLoadFixture() : new RabbitUnevenLoadFixture();
  }

  private void measureSlowLink(String broker) {
    if (broker.equals("rocketmq")) {
      try (LocalRocket server = LocalRocket.startNew(LocalRocketSetup.plain().cluster())) {
        new SlowLinkSendScenario(server, options.measurementDuration()).run(out);
      }
    } else {
      new SlowLinkSendScenario(
              broker.equals("kafka") ? Servers.kafka() : Servers.rabbitmq(),
              options.measurementDuration())
          .run(out);
    }
  }
}
