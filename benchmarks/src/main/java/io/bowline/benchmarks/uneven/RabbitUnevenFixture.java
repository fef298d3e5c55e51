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

/** One RabbitMQ node: quorum queues, created and filled before each turn. */
final class RabbitUnevenFixture implements UnevenFixture {
  /** Spring's default. */
  private static final int PREFETCH = 250;

  private final Rabbit rabbit = new Rabbit();
  private final String run = Long.toString(System.currentTimeMillis(), 36);
  private int turn;

  @Override
  public String title() {
    return rabbit.title;
  }

  @Override
  public Bowline bowline() {
    return rabbit.bowline;
  }

  @Override
  public List<Peer> peers() {
    return List.of(new Peer(PLAIN, this::plain), UnevenFixture.bowlineAt(rabbit.address));
  }

  @Override
  public Source source(Traffic backlog, boolean written) throws Exception {
    try (Connection connection = rabbit.connections().newConnection("site");
        Channel channel = connection.createChannel()) {
      for (String queue : Rabbit.queues(topic(), Traffic.LANES)) {
        channel.queueDelete(queue);
      }
    }
    turn++;
    rabbit.empty(topic(), Traffic.LANES);
    backlog.into(rabbit.bowline, topic());
    return new Source(topic(), Rabbit.GROUP);
  }

  private String topic() {
    return "uneven-" + run + "-" + turn;
  }

  private AutoCloseable plain(Source source, Consumer<byte[]> handler) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(Traffic.LANES);
    Connection connection = rabbit.connections().newConnection(threads, "plain");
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
