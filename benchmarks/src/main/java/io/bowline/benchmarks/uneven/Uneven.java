// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.servers.Database;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.testkit.servers.Servers;
import java.io.PrintStream;

/** Runs the scenarios of uneven traffic that a broker has. */
public record Uneven(Options options, PrintStream out) {
  /** Runs the scenarios of uneven traffic on one broker. */
  public void run(String broker) throws Exception {
    if (!broker.equals("rocketmq")) {
      try (UnevenFixture fixture = openFixture(broker)) {
        for (int size : options.bodySizes()) {
          new UnevenReading(options, out, fixture, size).run();
        }
      }
    }
    if (options.isSelected(SlowSending.SCENARIO, "Bowline")) {
      measureSlowLink(broker);
    }
  }

  /** Measures the retry store on Kafka or RabbitMQ, with a database that waits for its disk. */
  public void runRetries(String broker) throws Exception {
    try (Database postgres = Database.startDurablePostgres(4);
        UnevenFixture fixture = openFixture(broker)) {
      RetryStoreReading reading =
          new RetryStoreReading(options, out, fixture, postgres.dataSource());
      for (int size : options.bodySizes()) {
        reading.run(size, broker.equals("kafka") ? 250_000 : 20_000);
      }
    }
  }

  private static UnevenFixture openFixture(String broker) throws Exception {
    return broker.equals("kafka") ? new KafkaUnevenFixture() : new RabbitUnevenFixture();
  }

  private void measureSlowLink(String broker) {
    if (broker.equals("rocketmq")) {
      try (LocalRocket server = LocalRocket.startNew(LocalRocketSetup.plain().cluster())) {
        new SlowSending(server, options.turnDuration()).run(out);
      }
    } else {
      new SlowSending(
              broker.equals("kafka") ? Servers.kafka() : Servers.rabbitmq(), options.turnDuration())
          .run(out);
    }
  }
}
