// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the relay of the outbox: from the start of the application until its last request and its
 * last job have ended, and no longer than the connection pool. Thread-safe.
 */
public final class RelayLifecycle extends PhasedLifecycle {
  public static final String NO_BROKER_MESSAGE =
      "this service sends none of its messages, since it has no broker. "
          + BrokerConnection.SET_ADDRESS_ADVICE;

  private static final Logger log = LoggerFactory.getLogger(RelayLifecycle.class);

  private final String outboxLabel;
  private final ApplicationBrokerRegistry brokers;
  private final RunningRelays runningRelays;
  private final Function<Bowline, OutboxRelayBuilder> builderFactory;

  private final Runnable requireTables;
  private final OutboxBacklogMonitor backlogCheck;
  private volatile Optional<LateStart<OutboxRelay>> relay = Optional.empty();

  public RelayLifecycle(
      String outboxLabel,
      ApplicationBrokerRegistry brokers,
      RunningRelays runningRelays,
      Function<Bowline, OutboxRelayBuilder> builderFactory,
      Runnable requireTables,
      OutboxBacklogMonitor backlogCheck) {
    super(LifecyclePhases.RELAYS);
    this.outboxLabel = outboxLabel;
    this.brokers = brokers;
    this.runningRelays = runningRelays;
    this.builderFactory = builderFactory;

    this.requireTables = requireTables;
    this.backlogCheck = backlogCheck;
  }

  private OutboxRelay startRelay() {
    requireTables.run();
    return builderFactory.apply(brokers.connectAndCreateTopics("")).start();
  }

  /** The relay that runs, or is to run. */
  public Optional<LateStart<OutboxRelay>> relay() {
    return relay;
  }

  /** The health of the relay; empty unless it has started. */
  public Optional<OutboxHealth> relayHealth() {
    return relay.flatMap(LateStart::startedResource).map(OutboxRelay::health);
  }

  boolean hasPeers() {
    return relay.flatMap(LateStart::startedResource).filter(OutboxRelay::hasPeers).isPresent();
  }

  /** The check that runs instead of the relay, if the relay is turned off. */
  public Optional<OutboxBacklogMonitor> backlogCheck() {
    return Optional.of(backlogCheck).filter(OutboxBacklogMonitor::isRelayOff);
  }

  @Override
  void onStart() {
    if (backlogCheck.isRelayOff()) {
      log.info("Outbox {}: the relay is turned off, so other instances must send", outboxLabel);
    } else if (brokers.hasBroker()) {
      var _ = brokers.configuredBroker().map(builderFactory); // a wrong value ends the start

      relay =
          Optional.of(
              brokers.startDaemonNowOrWhenReachable(
                  "relay of outbox " + outboxLabel, this::startRelay));
      runningRelays.add(this);
    } else {
      log.warn("Outbox {}: {}", outboxLabel, NO_BROKER_MESSAGE);
    }
    backlogCheck.watchUntil(() -> relay.flatMap(LateStart::startedResource).isPresent());
  }

  @Override
  void onStop() {
    brokers.shutdownTime().closeRelays("relay", this::closeWithin);
  }

  /** Closes the relay within the timeout, or within the limit while its messages are confirmed. */
  public void closeWithin(Duration timeout, Duration limit) {
    runningRelays.remove(this);
    backlogCheck.stop();
    Optional<LateStart<OutboxRelay>> ending = relay;
    relay = Optional.empty();
    ending.ifPresent(one -> closeRelay(one, timeout, limit));
  }

  private void closeRelay(LateStart<OutboxRelay> relay, Duration timeout, Duration limit) {
    var _ = relay.startedResource().map(running -> running.close(timeout, limit));
    relay.close();
    if (relay.startedResource().isEmpty()) {
      log.warn(
          "The relay of outbox {} is closed before it could start. Its messages stay in"
              + " the outbox until a relay runs",
          outboxLabel);
    }
  }
}
