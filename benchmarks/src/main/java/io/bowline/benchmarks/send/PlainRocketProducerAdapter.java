// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.servers.RocketBenchmarkBroker;
import io.bowline.message.Lanes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;

/**
 * RocketMQ's own client with asynchronous sends: either without order to a separate topic, or with
 * one send in flight for each message group, without which the client keeps no order.
 */
final class PlainRocketProducerAdapter implements ProducerUnderTest {
  /** The topic for messages without order, of type NORMAL. */
  static final String UNORDERED_TOPIC = "benchmark-normal";

  private static final ClientServiceProvider CLIENT = ClientServiceProvider.loadService();

  private final Producer producer;
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;

  /** The last send of each message group. The array is empty when sending without order. */
  private final CompletableFuture<?>[] lastSendByMessageGroup;

  private PlainRocketProducerAdapter(
      Producer producer,
      int groups,
      InFlightSendLimiter window,
      SendOutcomeCounter outcomeCounter) {
    this.producer = producer;
    this.window = window;
    this.outcomeCounter = outcomeCounter;
    this.lastSendByMessageGroup = new CompletableFuture<?>[groups];
    Arrays.fill(lastSendByMessageGroup, CompletableFuture.completedFuture(null));
  }

  /** Opens producers with this many message groups, or without order if 0. */
  static Opener opener(RocketBenchmarkBroker rocket, int groups, int window) {
    return tally -> {
      Producer producer =
          CLIENT.newProducerBuilder().setClientConfiguration(rocket.clientConfiguration).build();
      return new PlainRocketProducerAdapter(
          producer, groups, new InFlightSendLimiter(window), tally);
    };
  }

  @Override
  public void send(String topic, String key, byte[] body) throws InterruptedException {
    window.acquire(body.length);
    CompletableFuture<?> sent = sendInGroupOrder(topic, key, body);
    var _ =
        sent.whenComplete((_, failure) -> {
          window.release(body.length);
          outcomeCounter.recordOutcome(failure);
        });
  }

  private CompletableFuture<?> sendInGroupOrder(String topic, String key, byte[] body) {
    if (lastSendByMessageGroup.length == 0) {
      return producer.sendAsync(buildMessage(topic, key, body));
    }
    int group = Lanes.of(key, lastSendByMessageGroup.length);
    Message message = buildMessage(topic, key, body);
    CompletableFuture<?> before = lastSendByMessageGroup[group];
    CompletableFuture<SendReceipt> sent =
        before.isDone()
            ? producer.sendAsync(message)
            : before.handle((_, _) -> message).thenCompose(producer::sendAsync);
    lastSendByMessageGroup[group] = sent;
    return sent;
  }

  private Message buildMessage(String topic, String key, byte[] body) {
    MessageBuilder message = CLIENT.newMessageBuilder().setKeys(key).setBody(body);
    return lastSendByMessageGroup.length == 0
        ? message.setTopic(UNORDERED_TOPIC).build()
        : message
            .setTopic(topic)
            .setMessageGroup("L" + Lanes.of(key, lastSendByMessageGroup.length))
            .build();
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws Exception {
    producer.send(buildMessage(topic, key, body));
  }

  @Override
  public void close() {
    try {
      producer.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
