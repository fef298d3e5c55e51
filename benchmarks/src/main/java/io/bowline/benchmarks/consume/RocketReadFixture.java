// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.harness.Messages;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Rocket;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.producer.Producer;

/** One RocketMQ broker with its proxy: topics with and without order, filled before each turn. */
final class RocketReadFixture implements ReadFixture {
  private static final String GROUP = "readers";
  private static final String NORMAL = "to-read-normal";
  private static final String NORMAL_GROUP = "readers-normal";
  private static final int LANES = 64;
  private static final int WINDOW = 1_000;
  private static final String PUSH_WITHOUT_ORDER = "PushConsumer, without order";

  private final Rocket rocket = new Rocket();
  private final String topic = "to-read-" + LANES;

  RocketReadFixture() throws Exception {
    rocket.bowline.admin().ensure(TopicSpec.of(topic).lanes(LANES).groups(GROUP));
    rocket.createWithoutOrder(NORMAL, NORMAL_GROUP);
  }

  @Override
  public String title() {
    return rocket.title + ", " + LANES + " message groups";
  }

  @Override
  public List<Discipline> disciplines() {
    return List.of(
        new Discipline(
            "nothing to do, 10,000 keys",
            2_500,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(PUSH_WITHOUT_ORDER, RocketPushReader.opener(rocket)),
                new Entry<>(
                    "PushConsumer, in order", PUSH_WITHOUT_ORDER, RocketPushReader.opener(rocket)),
                new Entry<>(
                    "Bowline, 64 handlers",
                    PUSH_WITHOUT_ORDER,
                    BowlineReader.opener(rocket.address, 64)))));
  }

  @Override
  public Task.Source source(Discipline discipline, Entry<Reader.Opener> reader, Fill fill)
      throws Exception {
    if (reader.name().equals(PUSH_WITHOUT_ORDER)) {
      fillWithoutOrder(fill);
      return new Task.Source(NORMAL, NORMAL_GROUP);
    }
    fill.into(rocket.bowline, topic);
    return new Task.Source(topic, GROUP);
  }

  private void fillWithoutOrder(Fill fill) throws Exception {
    ClientServiceProvider client = ClientServiceProvider.loadService();
    byte[] body = Messages.body(fill.size());
    Semaphore window = new Semaphore(WINDOW);
    CompletableFuture<?> all = CompletableFuture.completedFuture(null);
    try (Producer producer =
        client.newProducerBuilder().setClientConfiguration(rocket.clients).build()) {
      for (long i = 0; i < fill.messages(); i++) {
        window.acquire();
        CompletableFuture<?> sent =
            producer
                .sendAsync(client.newMessageBuilder().setTopic(NORMAL).setBody(body).build())
                .whenComplete((receipt, failure) -> window.release());
        all = all.isDone() ? sent : CompletableFuture.allOf(all, sent);
      }
      all.get();
      window.acquire(WINDOW);
    }
  }

  @Override
  public void close() {
    rocket.close();
  }
}
