// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.stream.IntStream;

/** The shared RabbitMQ node, with a Bowline connected to it. */
public final class RabbitBenchmarkBroker implements AutoCloseable {
  /** The one group of each topic. */
  public static final String GROUP = "readers";

  private final BrokerServer server = Servers.rabbitmq();
  public final String address = server.address();
  public final String title = "RabbitMQ, " + server.origin();
  public final Bowline bowline = Patience.connect(address);

  /** A connection factory of RabbitMQ's own client, without automatic recovery. */
  public ConnectionFactory connectionFactory() throws Exception {
    return connectionFactory(address);
  }

  /** A connection factory for the given address, without automatic recovery. */
  public static ConnectionFactory connectionFactory(String address) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(address.replaceFirst("^rabbitmq", "amqp").replaceFirst("[?].*", ""));
    factory.setAutomaticRecoveryEnabled(false);
    return factory;
  }

  /** The queues of a topic, one for each lane. */
  public static List<String> queues(String topic, int lanes) {
    return IntStream.range(0, lanes).mapToObj(lane -> topic + "." + GROUP + "." + lane).toList();
  }

  /** Creates a topic if it is missing, and empties its queues. */
  public void ensureEmptyTopic(String topic, int lanes) throws Exception {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(lanes).groups(GROUP));
    try (Connection connection = connectionFactory().newConnection("fixture");
        Channel channel = connection.createChannel()) {
      for (String queue : queues(topic, lanes)) {
        channel.queuePurge(queue);
      }
    }
  }

  @Override
  public void close() {
    bowline.close();
  }
}
