// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Sends one burst with default settings over a faultless link of 256 KiB a second. */
final class SlowLinkSendScenario {
  static final String SCENARIO = "slow link";

  private static final int LINK_BYTES_PER_SECOND = 256 << 10;
  private static final int BODY_BYTES = 8 << 10;

  /**
   * The messages of the burst, for each second of the configured measuring time. With 4 s the burst
   * has 16 MiB, and takes twice the confirm timeout.
   */
  private static final int MESSAGES_PER_SECOND = 500;

  private static final String GROUP = "readers";

  private final BrokerServer server;
  private final int burstSize;
  private final String topic = "slow-" + Long.toString(System.currentTimeMillis(), 36);

  SlowLinkSendScenario(BrokerServer server, Duration measurementDuration) {
    this.server = server;
    this.burstSize =
        (int) Math.max(10, MESSAGES_PER_SECOND * measurementDuration.toMillis() / 1_000);
  }

  void run(PrintStream out) {
    BrokerServer.Proxied proxied = server.proxied().orElseThrow();
    FaultProxy link = proxied.proxy();
    try (Bowline direct = Patience.connect(server.address());
        Bowline far = Bowline.at(proxied.address()).connectTimeout(Patience.limit()).connect()) {
      direct.admin().ensure(TopicSpec.of(topic).lanes(BenchmarkTraffic.LANES).groups(GROUP));
      ReliableProducer producer = far.producer("far").open();
      producer.send(Message.to(topic).key("first").text("first")).join();
      link.bandwidth(LINK_BYTES_PER_SECOND);
      long start = System.nanoTime();
      List<Outcome> outcomes = sendBurstAndWait(producer);
      double seconds = (System.nanoTime() - start) / 1e9;
      link.forward();
      producer.close();
      int confirmed = Collections.frequency(outcomes, Outcome.CONFIRMED);
      out.printf(
          "%n## Sending %,d messages of 8 KiB over 256 KiB/s: %s%n%n| who | confirmed | UNKNOWN |"
              + " duplicates | seconds | bodies, of the link's rate |%n|---|--:|--:|--:|--:|--:|%n|"
              + " Bowline | %,d | %,d | %,d | %.1f | %.2f |%n",
          burstSize,
          server.origin(),
          confirmed,
          Collections.frequency(outcomes, Outcome.UNKNOWN),
          consumeAndCountDuplicates(direct, confirmed + 1),
          seconds,
          (double) confirmed * BODY_BYTES / seconds / LINK_BYTES_PER_SECOND);
    }
  }

  private List<Outcome> sendBurstAndWait(ReliableProducer producer) {
    byte[] body = BenchmarkMessages.body(BODY_BYTES);
    List<CompletableFuture<Outcome>> sends = new ArrayList<>();
    for (int i = 0; i < burstSize; i++) {
      sends.add(
          producer
              .send(Message.to(topic).key("key-" + i).body(body))
              .handle(
                  (receipt, failure) ->
                      failure == null ? Outcome.CONFIRMED : ((SendException) failure).outcome()));
    }
    return sends.stream().map(CompletableFuture::join).toList();
  }

  /** Reads the topic to its end, and returns how many deliveries were duplicates. */
  private long consumeAndCountDuplicates(Bowline direct, int confirmed) {
    Set<String> ids = ConcurrentHashMap.newKeySet();
    LongAdder again = new LongAdder();
    long end = System.nanoTime() + Patience.limit().toNanos();
    ReliableConsumer consumer =
        direct.consumer(topic, GROUP).start(message -> again.add(ids.add(message.id()) ? 0 : 1));
    while (ids.size() < confirmed || direct.admin().backlog(topic, GROUP).messages() > 0) {
      if (System.nanoTime() - end > 0) {
        throw new IllegalStateException(ids.size() + " of " + confirmed + " messages arrived");
      }
      PreciseWaiter.sleepUntil(System.nanoTime() + Duration.ofMillis(200).toNanos());
    }
    consumer.close(Patience.limit());
    return again.sum();
  }
}
