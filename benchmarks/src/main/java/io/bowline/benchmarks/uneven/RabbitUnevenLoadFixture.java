// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.bowline.Bowline;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** One RabbitMQ node: quorum queues, created and filled before each measurement. */
final class RabbitUnevenLoadFixture implements UnevenLoadFixture {
  /** The prefetch is the same as Spring's default. */
  private static final int PREFETCH = 250;

  private final RabbitBenchmarkBroker rabbit = new RabbitBenchmarkBroker();
  private final String runId = Long.toString(System.currentTimeMillis(), 36);
  private int measurementNumber;

  @Override
  public String title() {
    return rabbit.title;
  }

  @Override
  public Bowline bowline() {
    return rabbit.bowline;
  }

  @Override
  public List<NamedConsumer> consumersUnderTest() {
    return List.of(
        new NamedConsumer(PLAIN_CONSUMER_LABEL, this::startPlainConsumers),
        UnevenLoadFixture.bowlineAt(rabbit.address));
  }

  @Override
  public TopicWithGroup prepareBacklog(BenchmarkTraffic backlog, boolean willSendMore)
      throws Exception {
    try (Connection connection = rabbit.connectionFactory().newConnection("site");
        Channel channel = connection.createChannel()) {
      for (String queue : RabbitBenchmarkBroker.queues(currentTopic(), BenchmarkTraffic.LANES)) {
        channel.queueDelete(queue);
      }
    }
    measurementNumber++;
    rabbit.ensureEmptyTopic(currentTopic(), BenchmarkTraffic.LANES);
    backlog.sendToTopic(rabbit.bowline, currentTopic());
    return new TopicWithGroup(currentTopic(), RabbitBenchmarkBroker.GROUP);
  }

  private String currentTopic() {
    return "uneven-" + runId + "-" + measurementNumber;
  }

  private AutoCloseable startPlainConsumers(TopicWithGroup source, Consumer<byte[]> handler)
      throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(BenchmarkTraffic.LANES);
    Connection connection = rabbit.connectionFactory().newConnection(threads, "plain");
    for (String queue : RabbitBenchmarkBroker.queues(source.topic(), BenchmarkTraffic.LANES)) {
      Channel channel = connection.createChannel();
      channel.basicQos(PREFETCH);
      channel.basicConsume(
          queue,
          false,
          (tag, delivery) -> {
            UnevenLoadFixture.handleWithRetries(handler, delivery.getBody());
            if (channel.isOpen()) {
              channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            }
          },
          tag -> {});
    }
    return () -> {
      connection.abort();
      threads.shutdown();
    };
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
