// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.ReceiveEngine;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.engine.RelayEngine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Combines the health of the consumers and relays of a connection. Thread-safe. */
final class CombinedHealth {
  /**
   * The consumers and relays that were open at the last call. They are held strongly, since no
   * thread refers to a consumer that has died, and its status must outlast a garbage collection.
   */
  private final Set<AutoCloseable> clients = ConcurrentHashMap.newKeySet();

  private record Part(String name, Status status, List<String> reasons) {}

  /** Includes a client until it is closed, if it is a consumer or a relay. */
  void addClient(AutoCloseable client) {
    clients.add(client);
    clients.removeIf(one -> !isOpenConsumerOrRelay(one));
  }

  private static boolean isOpenConsumerOrRelay(AutoCloseable client) {
    return (client instanceof ReceiveEngine consumer && !consumer.isCloseRequested())
        || (client instanceof RelayEngine relay && !relay.isClosed());
  }

  Health evaluate() {
    clients.removeIf(one -> !isOpenConsumerOrRelay(one));
    List<Part> parts = new ArrayList<>();
    for (AutoCloseable client : clients) {
      if (client instanceof ReliableConsumer consumer) {
        parts.add(partOf(consumer));
      } else if (client instanceof RelayEngine relay) {
        parts.add(partOf(relay));
      }
    }
    parts.removeIf(part -> part.status == Status.CLOSED);
    if (parts.isEmpty()) {
      return new Health(
          Status.DEGRADED, List.of("No consumer or relay is running, so nothing was checked"));
    }
    parts.sort(Comparator.comparing(Part::status).reversed().thenComparing(Part::name));
    List<String> reasons =
        parts.stream()
            .flatMap(part -> part.reasons.stream().map(reason -> part.name + ": " + reason))
            .toList();
    return new Health(parts.getFirst().status, reasons);
  }

  private static Part partOf(ReliableConsumer consumer) {
    Health health = consumer.health();
    String name = "Consumer " + consumer.group() + " of " + consumer.topic();
    return new Part(name, health.status(), health.reasons());
  }

  private static Part partOf(RelayEngine relay) {
    OutboxHealth health = relay.health();
    Status status =
        switch (health.status()) {
          case UP -> Status.UP;
          case DEGRADED -> Status.DEGRADED;
          case CLOSED -> Status.CLOSED;
        };
    return new Part("Relay of outbox " + relay.outboxLabel(), status, health.reasons());
  }
}
