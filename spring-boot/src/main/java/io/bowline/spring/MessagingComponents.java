// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import io.bowline.spring.engine.databases.RoutedDatabase;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.MissingRelayMonitor;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.listener.RunningListener;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The consumers and the relay of this service, as they are now. Thread-safe.
 *
 * @param singleDatabaseRelay null unless there is an outbox in a single database
 * @param applicationConsumers consumers that the application built itself
 */
record MessagingComponents(
    BrokerConnection connection,
    ListenerRegistry listeners,
    @Nullable RelayLifecycle singleDatabaseRelay,
    Optional<AdditionalRelay> additionalRelay,
    Optional<RoutedDatabaseRegistry> severalDatabases,
    MissingRelayMonitor unservedTables,
    List<ReliableConsumer> applicationConsumers) {
  /**
   * The consumers of the listeners that have started, and those that the application built itself.
   */
  List<ReliableConsumer> consumers() {
    Stream<ReliableConsumer> ofMethods =
        startedListeners().stream().flatMap(one -> one.consumers().stream());
    return Stream.concat(ofMethods, applicationConsumers.stream()).toList();
  }

  List<RunningListener> startedListeners() {
    return listeners.runningOrStartingListeners().stream()
        .flatMap(one -> one.startedResource().stream())
        .toList();
  }

  /** The databases of {@link BowlineDatabases}; empty for a service with only one. */
  List<RoutedDatabase> databases() {
    return severalDatabases.map(RoutedDatabaseRegistry::all).orElse(List.of());
  }

  /** The relays, by the names under which Actuator shows them. */
  Map<String, RelayLifecycle> relaysByName() {
    Map<String, RelayLifecycle> relays = new LinkedHashMap<>();
    if (singleDatabaseRelay != null) {
      relays.put("outbox", singleDatabaseRelay);
    }
    additionalRelay
        .flatMap(AdditionalRelay::relay)
        .ifPresent(relay -> relays.put("outbox of TransactionalOutbox", relay));
    for (RoutedDatabase database : databases()) {
      database.outbox().ifPresent(one -> relays.put("outbox of " + database.name(), one.relay()));
    }
    return relays;
  }

  /** The listeners, the connection and the relay, as far as they have not started yet. */
  List<LateStart<?>> pendingStarts() {
    List<LateStart<?>> all = new ArrayList<>(listeners.runningOrStartingListeners());
    connection.pendingStart().ifPresent(all::add);
    relaysByName().values().forEach(one -> one.relay().ifPresent(all::add));
    all.removeIf(one -> one.startedResource().isPresent());
    return all;
  }
}
