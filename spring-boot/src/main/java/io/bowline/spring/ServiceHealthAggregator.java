// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import io.bowline.outbox.OutboxHealth;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The health of a service. Only a consumer that is stuck makes it DOWN, since only there a restart
 * may help; a broker that is away makes it DEGRADED, which Boot counts as healthy. Asks neither
 * broker nor database.
 */
final class ServiceHealthAggregator {
  private final Map<String, Object> details = new LinkedHashMap<>();
  private HealthLevel worstLevel = HealthLevel.UP;

  /** The levels of health, from best to worst. */
  enum HealthLevel {
    UP,
    DEGRADED,
    DOWN
  }

  /**
   * The health that Actuator reports.
   *
   * @param details a text for people about each consumer, listener and outbox, by its name
   */
  record HealthReport(HealthLevel level, Map<String, Object> details) {}

  private ServiceHealthAggregator() {}

  static HealthReport of(MessagingComponents parts) {
    ServiceHealthAggregator health = new ServiceHealthAggregator();
    parts.pendingStarts().forEach(health::addNotStarted);
    parts.consumers().forEach(health::addConsumer);
    parts.startedListeners().stream()
        .filter(one -> !one.topicSyncFailures().isEmpty())
        .forEach(one ->
            health.addDetail(
                one.toString(), HealthLevel.DEGRADED, "DEGRADED", one.topicSyncFailures()));
    parts
        .relaysByName()
        .forEach((name, relay) -> health.addRelay(name, relay, parts.connection().hasAddress()));
    parts.databases().forEach(one -> health.addProblems(one.toString(), one.problems()));
    parts
        .severalDatabases()
        .flatMap(RoutedDatabaseRegistry::listingFailure)
        .ifPresent(failure -> health.addProblems("databases", List.of(failure)));
    List<String> stranded = parts.unservedTables().problems();
    if (!stranded.isEmpty()) {
      health.addProblems("outbox tables", stranded);
    }
    return new HealthReport(health.worstLevel, health.details);
  }

  private void addDetail(
      String componentName, HealthLevel level, String status, List<String> reasons) {
    details.put(
        componentName, reasons.isEmpty() ? status : status + ": " + String.join("; ", reasons));
    worstLevel = level.compareTo(worstLevel) > 0 ? level : worstLevel;
  }

  private void addNotStarted(LateStart<?> pendingStart) {
    String why =
        pendingStart.lastFailure().map(Throwable::getMessage).orElse("it has not been tried yet");
    addDetail(pendingStart.toString(), HealthLevel.DEGRADED, "NOT STARTED", List.of(why));
  }

  private void addConsumer(ReliableConsumer consumer) {
    Health health = consumer.health();
    HealthLevel level =
        switch (health.status()) {
          case UP, CLOSED -> HealthLevel.UP;
          case DEGRADED -> HealthLevel.DEGRADED;
          case STUCK -> HealthLevel.DOWN;
        };
    String what = "consumer " + consumer.group() + " of " + consumer.topic();
    addDetail(what, level, health.status().name(), health.reasons());
  }

  private void addProblems(String name, List<String> problems) {
    HealthLevel level = problems.isEmpty() ? HealthLevel.UP : HealthLevel.DEGRADED;
    addDetail(name, level, level.name(), problems);
  }

  private void addRelay(String name, RelayLifecycle relay, boolean hasBroker) {
    Optional<OutboxHealth> running = relay.relayHealth();
    if (running.isPresent()) {
      OutboxHealth.Status status = running.get().status();
      HealthLevel level =
          status == OutboxHealth.Status.DEGRADED ? HealthLevel.DEGRADED : HealthLevel.UP;
      addDetail(name, level, status.name(), running.get().reasons());
    } else if (relay.backlogCheck().isPresent()) {
      List<String> problems = relay.backlogCheck().get().problems();
      addDetail(
          name, problems.isEmpty() ? HealthLevel.UP : HealthLevel.DEGRADED, "RELAY OFF", problems);
    } else if (!hasBroker) {
      addDetail(
          name, HealthLevel.DEGRADED, "NOT STARTED", List.of(RelayLifecycle.NO_BROKER_MESSAGE));
    }
  }
}
