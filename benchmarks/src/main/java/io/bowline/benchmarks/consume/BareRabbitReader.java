// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import io.bowline.benchmarks.servers.Rabbit;
import java.io.IOException;
import java.util.List;

/**
 * RabbitMQ's own client, with one channel for all queues and one acknowledgement for many messages.
 */
final class BareRabbitReader implements Reader {
  private static final int PREFETCH = 1_000;

  private final Connection connection;
  private final Channel channel;
  private final Task task;
  private final int each;
  private long last;
  private int unacknowledged;

  private BareRabbitReader(Connection connection, Task task, int each) throws IOException {
    this.connection = connection;
    this.channel = connection.createChannel();
    this.task = task;
    this.each = each;
  }

  /** Acknowledges after this many messages. */
  static Opener opener(String address, List<String> queues, int each) {
    return task -> {
      BareRabbitReader reader =
          new BareRabbitReader(Rabbit.connections(address).newConnection("bare"), task, each);
      reader.channel.basicQos(PREFETCH);
      for (String queue : queues) {
        reader.channel.basicConsume(queue, false, reader.new Counting());
      }
      return reader;
    };
  }

  private final class Counting extends DefaultConsumer {
    Counting() {
      super(channel);
    }

    @Override
    public void handleDelivery(
        String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body)
        throws IOException {
      task.handle();
      handled(envelope.getDeliveryTag());
    }
  }

  /** Only used by the client's thread of the channel, except for the last call. */
  private synchronized void handled(long tag) throws IOException {
    last = tag;
    unacknowledged++;
    if (unacknowledged >= each) {
      channel.basicAck(last, true);
      unacknowledged = 0;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (unacknowledged > 0) {
      channel.basicAck(last, true);
    }
    channel.basicQos(0, false); // an answer: what was sent before has arrived
    connection.close();
  }
}
