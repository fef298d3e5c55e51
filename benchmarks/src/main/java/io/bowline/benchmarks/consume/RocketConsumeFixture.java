// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.RocketBenchmarkBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * One RocketMQ broker with its proxy: topics with and without order, filled before each
 * measurement.
 */
final class RocketConsumeFixture implements ConsumeBenchmarkFixture {
  private static final String GROUP = "readers";
  private static final String UNORDERED_TOPIC = "to-read-normal";
  private static final String UNORDERED_GROUP = "readers-normal";
  private static final int LANES = 64;
  private static final int MAX_SENDS_IN_FLIGHT = 1_000;
  private static final String UNORDERED_PUSH_LABEL = "PushConsumer, without order";

  private final RocketBenchmarkBroker rocket = new RocketBenchmarkBroker();
  private final String topic = "to-read-" + LANES;

  RocketConsumeFixture() throws Exception {
    rocket.bowline.admin().ensure(TopicSpec.of(topic).lanes(LANES).groups(GROUP));
    rocket.createUnorderedTopic(UNORDERED_TOPIC, UNORDERED_GROUP);
  }

  @Override
  public String title() {
    return rocket.title + ", " + LANES + " message groups";
  }

  @Override
  public List<Comparison> comparisons() {
    return List.of(
        new Comparison(
            "nothing to do, 10,000 keys",
            2_500,
            10_000,
            Duration.ZERO,
            List.of(
                NamedContestant.baseline(
                    UNORDERED_PUSH_LABEL, RocketPushConsumerAdapter.opener(rocket)),
                new NamedContestant<>(
                    "PushConsumer, in order",
                    UNORDERED_PUSH_LABEL,
                    RocketPushConsumerAdapter.opener(rocket)),
                new NamedContestant<>(
                    "Bowline, 64 handlers",
                    UNORDERED_PUSH_LABEL,
                    BowlineConsumerAdapter.opener(rocket.address, 64)))));
  }

  @Override
  public ConsumeBenchmarkTask.Source prepareMessages(
      Comparison comparison,
      NamedContestant<ConsumerUnderTest.Opener> reader,
      PreloadedMessages fill)
      throws Exception {
    if (reader.name().equals(UNORDERED_PUSH_LABEL)) {
      fillWithoutOrder(fill);
      return new ConsumeBenchmarkTask.Source(UNORDERED_TOPIC, UNORDERED_GROUP);
    }
    fill.sendToTopic(rocket.bowline, topic);
    return new ConsumeBenchmarkTask.Source(topic, GROUP);
  }

  private void fillWithoutOrder(PreloadedMessages fill) throws Exception {
    ClientServiceProvider client = ClientServiceProvider.loadService();
    byte[] body = BenchmarkMessages.body(fill.bodyBytes());
    Semaphore window = new Semaphore(MAX_SENDS_IN_FLIGHT);
    CompletableFuture<?> all = CompletableFuture.completedFuture(null);
    try (Producer producer =
        client.newProducerBuilder().setClientConfiguration(rocket.clientConfiguration).build()) {
      for (long i = 0; i < fill.messageCount(); i++) {
        window.acquire();
        CompletableFuture<?> sent =
            producer
                .sendAsync(
                    client.newMessageBuilder().setTopic(UNORDERED_TOPIC).setBody(body).build())
                .whenComplete((_, _) -> window.release());
        all =
            all.isDone() && !all.isCompletedExceptionally()
                ? sent
                : CompletableFuture.allOf(all, sent);
      }
      all.get();
      window.acquire(MAX_SENDS_IN_FLIGHT);
    }
  }

  @Override
  public void close() {
    rocket.close();
  }
}
