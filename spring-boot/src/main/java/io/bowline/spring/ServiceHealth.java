// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import io.bowline.outbox.OutboxHealth;
import io.bowline.spring.engine.databases.ServedDatabases;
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
final class ServiceHealth {
  private final Map<String, Object> details = new LinkedHashMap<>();
  private Level worst = Level.UP;

  /** The levels of health, from best to worst. */
  enum Level {
    UP,
    DEGRADED,
    DOWN
  }

  /**
   * The health that Actuator reports.
   *
   * @param details a text for people about each consumer, listener and outbox, by its name
   */
  record Report(Level level, Map<String, Object> details) {}

  private ServiceHealth() {}

  static Report of(ServiceParts parts) {
    ServiceHealth health = new ServiceHealth();
    parts.waiting().forEach(health::waits);
    parts.consumers().forEach(health::add);
    parts.started().stream()
        .filter(one -> !one.failures().isEmpty())
        .forEach(one -> health.add(one.toString(), Level.DEGRADED, "DEGRADED", one.failures()));
    parts
        .relaysByName()
        .forEach((name, relay) -> health.addRelay(name, relay, parts.connection().isKnown()));
    parts.databases().forEach(one -> health.addProblems(one.toString(), one.problems()));
    parts
        .severalDatabases()
        .flatMap(ServedDatabases::listingFailure)
        .ifPresent(failure -> health.addProblems("databases", List.of(failure)));
    List<String> stranded = parts.unservedTables().problems();
    if (!stranded.isEmpty()) {
      health.addProblems("outbox tables", stranded);
    }
    return new Report(health.worst, health.details);
  }

  private void add(String what, Level level, String status, List<String> reasons) {
    details.put(what, reasons.isEmpty() ? status : status + ": " + String.join("; ", reasons));
    worst = level.compareTo(worst) > 0 ? level : worst;
  }

  private void waits(LateStart<?> late) {
    String why = late.failure().map(Throwable::getMessage).orElse("it has not been tried yet");
    add(late.toString(), Level.DEGRADED, "NOT STARTED", List.of(why));
  }

  private void add(ReliableConsumer consumer) {
    Health health = consumer.health();
    Level level =
        switch (health.status()) {
          case UP, CLOSED -> Level.UP;
          case DEGRADED -> Level.DEGRADED;
          case STUCK -> Level.DOWN;
        };
    String what = "consumer " + consumer.group() + " of " + consumer.topic();
    add(what, level, health.status().name(), health.reasons());
  }

  private void addProblems(String name, List<String> problems) {
    Level level = problems.isEmpty() ? Level.UP : Level.DEGRADED;
    add(name, level, level.name(), problems);
  }

  private void addRelay(String name, RelayLifecycle relay, boolean hasBroker) {
    Optional<OutboxHealth> running = relay.relayHealth();
    if (running.isPresent()) {
      OutboxHealth.Status status = running.get().status();
      Level level = status == OutboxHealth.Status.DEGRADED ? Level.DEGRADED : Level.UP;
      add(name, level, status.name(), running.get().reasons());
    } else if (relay.backlogCheck().isPresent()) {
      List<String> problems = relay.backlogCheck().get().problems();
      add(name, problems.isEmpty() ? Level.UP : Level.DEGRADED, "RELAY OFF", problems);
    } else if (!hasBroker) {
      add(name, Level.DEGRADED, "NOT STARTED", List.of(RelayLifecycle.NO_BROKER));
    }
  }
}
