// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ChannelContinuationTimeoutException;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.ParallelTasks;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ConnectionWithSocket;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Finds the quorum queues that RabbitMQ was creating when it was killed. Such a queue exists, looks
 * empty and counts as running in the management API, but never gets a process (seen on 4.0.5). Only
 * consuming shows that, and may cost the connection, so each queue gets one of its own.
 * Thread-safe.
 */
public final class DeadQueueCheck {
  /** What to do about a queue that cannot be consumed. */
  public static final String ADVICE =
      "If all nodes run and a queue has never taken a message, RabbitMQ was killed while it created"
          + " it: delete it (rabbitmqctl delete_queue), and Bowline creates it again";

  private final ReconnectingConnection connection;

  public DeadQueueCheck(ReconnectingConnection connection) {
    this.connection = connection;
  }

  /** Throws REFUSED with the names of those of these existing queues that are dead. */
  void requireAlive(List<String> queues) {
    Set<String> dead = new ConcurrentSkipListSet<>();
    ParallelTasks.runConcurrently(
        queues,
        queue -> {
          if (isDead(queue)) {
            dead.add(queue);
          }
        });
    if (!dead.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          "The queues %s exist, but have no leader, so they take no message. %s"
              .formatted(dead, ADVICE));
    }
  }

  private boolean isDead(String queue) {
    try {
      ConnectionWithSocket own = connection.openExtraConnection("trying queues");
      try {
        return failsToConsume(AmqpChannels.open(own.connection()), queue);
      } finally {
        connection.closeExtraConnection(own);
      }
    } catch (IOException | ShutdownSignalException e) {
      throw RabbitErrorClassifier.requestFailure("try queue " + queue, e);
    }
  }

  private static boolean failsToConsume(Channel channel, String queue) throws IOException {
    AMQP.Queue.DeclareOk counts = channel.queueDeclarePassive(queue);
    if (counts.getMessageCount() > 0 || counts.getConsumerCount() > 0) {
      return false;
    }
    channel.basicQos(1);
    try {
      channel.basicConsume(queue, false, (_, _) -> {}, _ -> {});
      return false;
    } catch (IOException | ShutdownSignalException e) {
      // Any other failure, such as a missing right to read, says nothing about the queue.
      return e instanceof ChannelContinuationTimeoutException
          || RabbitErrorClassifier.replyCode(e).orElse(0) == AMQP.INTERNAL_ERROR;
    }
  }
}
