// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Threads;
import io.bowline.transport.TransportException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests and declarations one after another. The broker closes the channel after a refusal,
 * and the next request opens another one. Used by one thread at a time.
 */
public final class AmqpChannels implements AutoCloseable {

  /** A request on a channel. */
  public interface ChannelRequest {
    void execute(Channel channel) throws IOException;
  }

  private final Connection connection;
  private @Nullable Channel channel;

  AmqpChannels(Connection connection) {
    this.connection = connection;
  }

  boolean isOpen() {
    return channel != null && channel.isOpen();
  }

  /** The most channels of a connection; that of AMQP if the broker sets no limit. */
  public static int maxChannels(Connection connection) {
    return connection.getChannelMax() == 0 ? 65_535 : connection.getChannelMax();
  }

  /** Opens a channel. The client returns null if all channel numbers are in use. */
  public static Channel open(Connection connection) throws IOException {
    Channel channel = connection.createChannel();
    if (channel == null) {
      throw new IOException(
          "all "
              + connection.getChannelMax()
              + " channels of the connection are in use; raise the broker's channel_max");
    }
    return channel;
  }

  /** Whether something exists; the broker's reply code 404 means that it does not. */
  public boolean exists(String operation, ChannelRequest lookup) {
    try {
      runRequestWithRawErrors(lookup);
      return true;
    } catch (IOException | ShutdownSignalException e) {
      if (RabbitErrorClassifier.replyCode(e).orElse(0) == AMQP.NOT_FOUND) {
        return false;
      }
      throw RabbitErrorClassifier.requestFailure(operation, e);
    }
  }

  /** Whether a queue does not exist. A queue on a stopped node exists. */
  public boolean isQueueDeleted(String queue) {
    try {
      runRequestWithRawErrors(channel -> channel.queueDeclarePassive(queue));
      return false;
    } catch (IOException | ShutdownSignalException e) {
      if (RabbitErrorClassifier.replyCode(e).orElse(0) != AMQP.NOT_FOUND) {
        throw RabbitErrorClassifier.requestFailure("look for queue " + queue, e);
      }
      return RabbitErrorClassifier.describe(e).contains("no queue '");
    }
  }

  /**
   * Sends a request.
   *
   * @throws TransportException with the broker's answer if it refuses
   */
  public void runRequest(String operation, ChannelRequest request) {
    try {
      runRequestWithRawErrors(request);
    } catch (IOException | ShutdownSignalException e) {
      throw RabbitErrorClassifier.requestFailure(operation, e);
    }
  }

  /** Sends a request; a refusal is an exception of the client with a reply code. */
  public void runRequestWithRawErrors(ChannelRequest request) throws IOException {
    if (channel == null || !channel.isOpen()) {
      channel = open(connection);
    }
    request.execute(channel);
  }

  @Override
  public void close() {
    if (channel != null) {
      abort(channel);
    }
  }

  /** Closes a channel in any state. */
  public static void abort(Channel channel) {
    try {
      channel.abort();
    } catch (IOException | AlreadyClosedException _) {
      // The channel is closed already.
    }
  }

  /** Closes a channel without waiting for the broker's answer. */
  public static void abortInBackground(Channel channel) {
    Threads.runInBackground("bowline-rabbitmq-close", () -> abort(channel));
  }

  /** The cluster's name as the broker announced it at the login; empty if it did not. */
  public String clusterName() {
    return String.valueOf(connection.getServerProperties().getOrDefault("cluster_name", ""));
  }
}
