// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.audit.Fact;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.rabbitmq.engine.topology.QueueTraits;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives messages to the dead-letter exchanges of their queues, as confirmed copies where that is
 * possible. A rejection is weaker: RabbitMQ drops the message if the exchange is missing, or its
 * queue is unbound, full or down. So a message is rejected only if its queue is known to have such
 * an exchange, and no copy can go there. Each queue sends one at a time, and its prefetch bounds
 * those that wait. Thread-safe.
 */
public final class DeadLetterExchangeSender {

  /** How long an answer of the management API is used. */
  private static final long ROUTE_CACHE_NANOS = Duration.ofSeconds(20).toNanos();

  private final ReconnectingConnection connection;
  private final Duration timeout;
  private final Function<String, Fact<Optional<DeadLetterRoute>>> routeLookup;
  private final Map<String, Executor> executorsByQueue = new ConcurrentHashMap<>();
  private final Map<String, CachedRoute> cachedRoutesByQueue = new ConcurrentHashMap<>();
  private final ThrottledLog throttledLog = new ThrottledLog(DeadLetterExchangeSender.class);

  private record CachedRoute(Fact<Optional<DeadLetterRoute>> route, long fetchedAtNanos) {}

  /** Rejects a delivery on its own channel, and returns when the broker has received that. */
  interface RejectAction {
    void send() throws IOException;
  }

  /**
   * The connection is started only when the first dead letter is copied.
   *
   * @param routeLookup reads the route of a queue, with its policy
   */
  public DeadLetterExchangeSender(
      ReconnectingConnection connection,
      Duration timeout,
      Function<String, Fact<Optional<DeadLetterRoute>>> routeLookup) {
    this.connection = connection;
    this.timeout = timeout;
    this.routeLookup = routeLookup;
  }

  /** Whether a queue is known to have a dead-letter exchange. May wait for the management API. */
  boolean hasRoute(String queue, QueueTraits kind) {
    if (kind.deadLetterRoute().isPresent()) {
      return true;
    }
    Fact<Optional<DeadLetterRoute>> route = lookUpRoute(queue);
    if (route.value().isEmpty()) {
      throttledLog.warnFor(
          "unknown " + queue,
          "No dead-letter exchange of queue {} is known, so its rejected messages stay: {}. If it"
              + " has one, {}",
          queue,
          route.why(),
          route.remedy());
    }
    return route.value().flatMap(known -> known).isPresent();
  }

  private Fact<Optional<DeadLetterRoute>> lookUpRoute(String queue) {
    CachedRoute last = cachedRoutesByQueue.get(queue);
    if (last == null || System.nanoTime() - last.fetchedAtNanos > ROUTE_CACHE_NANOS) {
      last = new CachedRoute(routeLookup.apply(queue), System.nanoTime());
      cachedRoutesByQueue.put(queue, last);
    }
    return last.route;
  }

  CompletableFuture<Void> send(
      Delivery message, String queue, QueueTraits kind, RejectAction reject) {
    return CompletableFuture.runAsync(
        () -> copyOrReject(message, queue, requireRoute(queue, kind), reject),
        executorsByQueue.computeIfAbsent(queue, _ -> newOnDemandExecutor()));
  }

  private DeadLetterRoute requireRoute(String queue, QueueTraits kind) {
    return lookUpRoute(queue)
        .value()
        .flatMap(known -> known)
        .or(kind::deadLetterRoute)
        .orElseThrow(() ->
            new TransportException(
                Verdict.NOT_STORED,
                "The management API no longer shows a dead-letter exchange of queue %s. Correct that, or set deadLetters"
                    .formatted(queue)));
  }

  private static Executor newOnDemandExecutor() {
    return Threads.newPool("bowline-rabbitmq-dead-letters", 1, Duration.ofSeconds(1));
  }

  private void copyOrReject(
      Delivery message, String queue, DeadLetterRoute route, RejectAction reject) {
    boolean unread = route.equals(DeadLetterRoute.UNREADABLE);
    String what =
        "store a dead letter of queue %s through %s"
            .formatted(queue, unread ? "a rejection" : "exchange '" + route.exchange() + "'");
    try {
      String obstacle =
          unread
              ? "the queue's arguments cannot be read"
              : copyOrDescribeObstacle(message, queue, route, what);
      if (obstacle != null) {
        warnOfRejections(queue, obstacle);
        reject.send();
      }
    } catch (IOException | TimeoutException | ShutdownSignalException e) {
      throw RabbitErrorClassifier.requestFailure(what, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TransportException(Verdict.UNKNOWN, "Interrupted while waiting to " + what, e);
    }
  }

  /**
   * Publishes a copy of a message to its queue's dead-letter exchange. Returns null once the copy
   * is confirmed, or the reason why publishing there is forbidden.
   */
  private @Nullable String copyOrDescribeObstacle(
      Delivery message, String queue, DeadLetterRoute route, String operation)
      throws IOException, TimeoutException, InterruptedException {
    connection.start();
    try {
      if (publishAndAwaitConfirm(message, queue, route)) {
        return null;
      }
    } catch (IOException | ShutdownSignalException e) {
      if (!RabbitErrorClassifier.isForbidden(e)) {
        throw e;
      }
      // A missing exchange looks forbidden too, since the broker checks the permission first.
      requireExchange(route.exchange());
      return RabbitErrorClassifier.describe(e);
    }
    throw new TransportException(
        Verdict.NOT_STORED,
        "RabbitMQ did not %s: no queue is bound by its routing key, or one is full. Correct that, or set deadLetters"
            .formatted(operation));
  }

  /** Throws if the exchange does not exist. Passes if the user may not even look for it. */
  private void requireExchange(String exchange) throws IOException {
    Channel channel = AmqpChannels.open(connection.awaitConnection(timeout));
    try {
      channel.exchangeDeclarePassive(exchange);
    } catch (IOException | ShutdownSignalException e) {
      if (!RabbitErrorClassifier.isForbidden(e)) {
        throw e;
      }
    } finally {
      AmqpChannels.abort(channel);
    }
  }

  private void warnOfRejections(String queue, String obstacle) {
    throttledLog.warnFor(
        "rejects " + queue,
        "Dead letters of queue {} are rejected instead of copied to its dead-letter exchange: {}."
            + " RabbitMQ does not confirm that, and drops a letter that no queue takes. For a"
            + " confirmed copy, set deadLetters",
        queue,
        obstacle);
  }

  /**
   * Publishes a dead letter, and returns whether it was routed and confirmed. Each call uses a new
   * channel, so that a late answer is never taken for that of another dead letter.
   */
  private boolean publishAndAwaitConfirm(Delivery message, String queue, DeadLetterRoute route)
      throws IOException, TimeoutException, InterruptedException {
    Channel channel = AmqpChannels.open(connection.awaitConnection(timeout));
    try {
      AtomicBoolean returned = new AtomicBoolean();
      // The broker returns an unroutable message before it confirms it.
      channel.addReturnListener(_ -> returned.set(true));
      channel.confirmSelect();
      channel.basicPublish(
          route.exchange(),
          route.routingKeyOf(message),
          true,
          route.toDeadLetterProperties(message, queue, Instant.now()),
          message.getBody());
      return channel.waitForConfirms(timeout.toMillis()) && !returned.get();
    } finally {
      AmqpChannels.abort(channel);
    }
  }
}
