// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The RabbitMQ node for consumer benchmarks. Its quorum queues are filled before each measurement.
 */
final class RabbitConsumeFixture implements ConsumeBenchmarkFixture {
  private static final int LANES = 4;
  private static final String TOPIC = "to-read";
  private static final List<String> QUEUES = RabbitBenchmarkBroker.queues(TOPIC, LANES);

  private final RabbitBenchmarkBroker rabbit = new RabbitBenchmarkBroker();
  private final List<LatencyProxy> latencyProxies = new ArrayList<>();

  @Override
  public String title() {
    return rabbit.title + ", " + LANES + " quorum queues";
  }

  @Override
  public List<Comparison> comparisons() throws IOException {
    List<Comparison> all =
        new ArrayList<>(
            List.of(emptyHandlerComparison(rabbit.address, "nothing to do, 10,000 keys")));
    if (LatencyProxy.isLocal(rabbit.address)) {
      for (int millis : List.of(2, 20)) {
        LatencyProxy link = new LatencyProxy(rabbit.address, Duration.ofMillis(millis));
        latencyProxies.add(link);
        all.add(emptyHandlerComparison(link.address(), millis + " ms away, nothing to do"));
      }
    }
    return all;
  }

  private static Comparison emptyHandlerComparison(String address, String name) {
    return new Comparison(
        name,
        50_000,
        10_000,
        Duration.ZERO,
        List.of(
            NamedContestant.baseline("Spring", SpringConsumerAdapters.rabbit(address, QUEUES)),
            new NamedContestant<>(
                "bare, ack multiple per 100",
                "Spring",
                PlainRabbitConsumerAdapter.opener(address, QUEUES, 100)),
            new NamedContestant<>("Bowline", "Spring", BowlineConsumerAdapter.opener(address))));
  }

  @Override
  public ConsumeBenchmarkTask.Source prepareMessages(
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> reader,
      PreloadedMessages fill)
      throws Exception {
    rabbit.ensureEmptyTopic(TOPIC, LANES);
    fill.sendToTopic(rabbit.bowline, TOPIC);
    return new ConsumeBenchmarkTask.Source(TOPIC, RabbitBenchmarkBroker.GROUP);
  }

  @Override
  public void close() throws IOException {
    for (LatencyProxy link : latencyProxies) {
      link.close();
    }
    rabbit.close();
  }
}
