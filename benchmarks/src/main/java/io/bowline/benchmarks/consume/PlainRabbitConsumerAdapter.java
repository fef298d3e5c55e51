// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import java.io.IOException;
import java.util.List;

/**
 * RabbitMQ's own client, with one channel for all queues and one acknowledgement for many messages.
 */
final class PlainRabbitConsumerAdapter implements ConsumerUnderTest {
  private static final int PREFETCH = 1_000;

  private final Connection connection;
  private final Channel channel;
  private final ConsumeBenchmarkTask task;
  private final int messagesPerAck;
  private long lastDeliveryTag;
  private int unacknowledgedCount;

  private PlainRabbitConsumerAdapter(
      Connection connection, ConsumeBenchmarkTask task, int messagesPerAck) throws IOException {
    this.connection = connection;
    this.channel = connection.createChannel();
    this.task = task;
    this.messagesPerAck = messagesPerAck;
  }

  /** Opens readers that send one acknowledgement for the given number of messages. */
  static Opener opener(String address, List<String> queues, int messagesPerAck) {
    return task -> {
      PlainRabbitConsumerAdapter reader =
          new PlainRabbitConsumerAdapter(
              RabbitBenchmarkBroker.connectionFactory(address).newConnection("bare"),
              task,
              messagesPerAck);
      reader.channel.basicQos(PREFETCH);
      for (String queue : queues) {
        reader.channel.basicConsume(queue, false, reader.new BatchAckingConsumer());
      }
      return reader;
    };
  }

  private final class BatchAckingConsumer extends DefaultConsumer {
    BatchAckingConsumer() {
      super(channel);
    }

    @Override
    public void handleDelivery(
        String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body)
        throws IOException {
      task.handleOneMessage();
      acknowledgeIfBatchFull(envelope.getDeliveryTag());
    }
  }

  /**
   * Counts a handled message, and acknowledges a full batch. Only closing competes with the
   * channel's thread for the lock.
   */
  private synchronized void acknowledgeIfBatchFull(long deliveryTag) throws IOException {
    lastDeliveryTag = deliveryTag;
    unacknowledgedCount++;
    if (unacknowledgedCount >= messagesPerAck) {
      channel.basicAck(lastDeliveryTag, true);
      unacknowledgedCount = 0;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (unacknowledgedCount > 0) {
      channel.basicAck(lastDeliveryTag, true);
    }
    // This round trip ensures that the acknowledgements have arrived.
    channel.basicQos(0, false);
    connection.close();
  }
}
