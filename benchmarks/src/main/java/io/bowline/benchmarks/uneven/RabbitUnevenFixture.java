// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.bowline.Bowline;
import io.bowline.benchmarks.servers.Rabbit;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** One RabbitMQ node: quorum queues, created and filled before each measurement. */
final class RabbitUnevenFixture implements UnevenFixture {
  /** The prefetch is the same as Spring's default. */
  private static final int PREFETCH = 250;

  private final Rabbit rabbit = new Rabbit();
  private final String runId = Long.toString(System.currentTimeMillis(), 36);
  private int turnNumber;

  @Override
  public String title() {
    return rabbit.title;
  }

  @Override
  public Bowline bowline() {
    return rabbit.bowline;
  }

  @Override
  public List<Peer> consumersUnderTest() {
    return List.of(
        new Peer(PLAIN_CONSUMER_LABEL, this::startPlainConsumers),
        UnevenFixture.bowlineAt(rabbit.address));
  }

  @Override
  public Source prepareBacklog(Traffic backlog, boolean willSendMore) throws Exception {
    try (Connection connection = rabbit.connectionFactory().newConnection("site");
        Channel channel = connection.createChannel()) {
      for (String queue : Rabbit.queues(currentTopic(), Traffic.LANES)) {
        channel.queueDelete(queue);
      }
    }
    turnNumber++;
    rabbit.ensureEmptyTopic(currentTopic(), Traffic.LANES);
    backlog.sendToTopic(rabbit.bowline, currentTopic());
    return new Source(currentTopic(), Rabbit.GROUP);
  }

  private String currentTopic() {
    return "uneven-" + runId + "-" + turnNumber;
  }

  private AutoCloseable startPlainConsumers(Source source, Consumer<byte[]> handler)
      throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(Traffic.LANES);
    Connection connection = rabbit.connectionFactory().newConnection(threads, "plain");
    for (String queue : Rabbit.queues(source.topic(), Traffic.LANES)) {
      Channel channel = connection.createChannel();
      channel.basicQos(PREFETCH);
      channel.basicConsume(
          queue,
          false,
          (tag, delivery) -> {
            UnevenFixture.handleWithRetries(handler, delivery.getBody());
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
