// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Threads;
import io.bowline.rabbitmq.engine.connect.Channels;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Publishes confirmed copies to the dead-letter exchanges of queues. A rejection would not do:
 * RabbitMQ drops the message if the exchange is missing, or its queue is unbound, full or down.
 * Each queue sends one copy at a time, and its prefetch bounds those that wait. Thread-safe.
 */
public final class DeadLetterExchanges {
  private final SupervisedConnection connection;
  private final Duration patience;
  private final Map<String, Executor> threads = new ConcurrentHashMap<>();

  /** Starts this connection with the first copy. */
  public DeadLetterExchanges(SupervisedConnection connection, Duration patience) {
    this.connection = connection;
    this.patience = patience;
  }

  CompletableFuture<Void> copy(Delivery message, String queue, DeadLetterRoute route) {
    return CompletableFuture.runAsync(
        () -> send(message, queue, route), threads.computeIfAbsent(queue, any -> threadOnDemand()));
  }

  private static Executor threadOnDemand() {
    return new ThreadPoolExecutor(
        0,
        1,
        1,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Threads.daemons("bowline-rabbitmq-dead-letters"));
  }

  private void send(Delivery message, String queue, DeadLetterRoute route) {
    String what =
        "store a dead letter of queue %s through exchange '%s'".formatted(queue, route.exchange());
    connection.start();
    try {
      if (!isStored(message, queue, route)) {
        throw new TransportException(
            Verdict.NOT_STORED,
            "RabbitMQ did not %s: no queue is bound by its routing key, or one is full. Correct that, or set deadLetters"
                .formatted(what));
      }
    } catch (IOException | TimeoutException | ShutdownSignalException e) {
      throw RabbitVerdicts.asking(what, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(Verdict.UNKNOWN, "Interrupted while waiting to " + what, e);
    }
  }

  /** Uses a new channel, so that a late answer is never taken for that of another copy. */
  private boolean isStored(Delivery message, String queue, DeadLetterRoute route)
      throws IOException, TimeoutException, InterruptedException {
    Channel channel = Channels.open(connection.await(patience));
    try {
      AtomicBoolean returned = new AtomicBoolean();
      channel.addReturnListener(unroutable -> returned.set(true)); // it precedes the confirm
      channel.confirmSelect();
      channel.basicPublish(
          route.exchange(),
          route.keyOf(message),
          true,
          route.properties(message, queue, Instant.now()),
          message.getBody());
      return channel.waitForConfirms(patience.toMillis()) && !returned.get();
    } finally {
      Channels.abort(channel);
    }
  }
}
