// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Messages to try things with, and what became of them. */
public final class Messages {
  private Messages() {}

  public static Outgoing message(String id) {
    return message(id, 3);
  }

  static Outgoing message(String id, int lane) {
    return new Outgoing(id, "orders", lane, "k", Map.of("type", "Order"), new byte[] {1});
  }

  public static Outgoing sized(int bytes) {
    return new Outgoing("large", "orders", 0, null, Map.of(), new byte[bytes]);
  }

  /** A send that was accepted at this moment. */
  public static RabbitSend publication(String id, long came) {
    return publication(message(id), came);
  }

  static RabbitSend publication(Outgoing message, long came) {
    OutstandingSendLimit outstanding = new OutstandingSendLimit(10, 1000);
    outstanding.acquireOrDescribeLimit(1);
    RabbitSend publication = new RabbitSend(message, came, outstanding, () -> false);
    publication.setRoute(
        PublishRoute.of(
            message, new RabbitTopicLookup.TopicLayout(4, true), null, new QueueMapping(Map.of())));
    return publication;
  }

  /** The verdict that a future failed with; empty if it did not fail. */
  static Optional<Verdict> verdict(CompletableFuture<?> future) {
    try {
      future.getNow(null);
      return Optional.empty();
    } catch (CompletionException e) {
      return Optional.ofNullable(e.getCause())
          .map(TransportException.class::cast)
          .map(TransportException::verdict);
    }
  }
}
