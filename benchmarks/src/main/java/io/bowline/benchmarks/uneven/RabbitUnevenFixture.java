// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** One RabbitMQ node: quorum queues, created and filled before each turn. */
final class RabbitUnevenFixture implements UnevenFixture {
  /** Spring's default. */
  private static final int PREFETCH = 250;

  private static final String GROUP = "readers";

  private final BrokerServer server = Servers.rabbitmq();
  private final Bowline bowline = Patience.connect(server.address());
  private final ConnectionFactory factory = new ConnectionFactory();
  private final String run = Long.toString(System.currentTimeMillis(), 36);
  private int turn;

  RabbitUnevenFixture() throws Exception {
    factory.setUri(server.address().replaceFirst("^rabbitmq", "amqp").replaceFirst("[?].*", ""));
    factory.setAutomaticRecoveryEnabled(false);
  }

  @Override
  public String title() {
    return "RabbitMQ, " + server.origin();
  }

  @Override
  public Bowline bowline() {
    return bowline;
  }

  @Override
  public List<Peer> peers() {
    return List.of(new Peer(PLAIN, this::plain), UnevenFixture.bowlineAt(server.address()));
  }

  @Override
  public Source source(Traffic backlog, boolean written) throws Exception {
    try (Connection connection = factory.newConnection("site");
        Channel channel = connection.createChannel()) {
      for (int lane = 0; lane < Traffic.LANES; lane++) {
        channel.queueDelete(queue(topic(), lane));
      }
    }
    turn++;
    bowline.admin().ensure(TopicSpec.of(topic()).lanes(Traffic.LANES).groups(GROUP));
    backlog.into(bowline, topic());
    return new Source(topic(), GROUP);
  }

  private String topic() {
    return "uneven-" + run + "-" + turn;
  }

  private static String queue(String topic, int lane) {
    return topic + "." + GROUP + "." + lane;
  }

  private AutoCloseable plain(Source source, Consumer<byte[]> handler) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(Traffic.LANES);
    Connection connection = factory.newConnection(threads, "plain");
    for (int lane = 0; lane < Traffic.LANES; lane++) {
      Channel channel = connection.createChannel();
      channel.basicQos(PREFETCH);
      channel.basicConsume(
          queue(source.topic(), lane),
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
    bowline.close();
  }
}
