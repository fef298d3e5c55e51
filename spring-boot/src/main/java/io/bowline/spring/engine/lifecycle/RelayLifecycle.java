// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.OutboxStore;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Runs the relay of the outbox: from the start of the application until the web server has answered
 * its last request, and no longer than the connection pool. Thread-safe.
 */
public final class RelayLifecycle extends PhasedLifecycle {
  /** After the end of Boot's web server, which stops at 2,048 below the default. */
  static final int PHASE = DEFAULT_PHASE - 4096;

  public static final String NO_BROKER =
      "this service sends none of its messages, since it has no broker. " + BrokerConnection.ADVICE;

  private static final Logger log = LoggerFactory.getLogger(RelayLifecycle.class);

  private final OutboxStore outbox;
  private final Brokers brokers;
  private final Function<Bowline, OutboxRelayBuilder> settings;
  private final ObjectProvider<MeterRegistry> meters;
  private final ObjectProvider<RequiredTables> tables;
  private final Optional<BacklogCheck> backlogCheck;
  private volatile Optional<LateStart<OutboxRelay>> relay = Optional.empty();

  public RelayLifecycle(
      OutboxStore outbox,
      Brokers brokers,
      Function<Bowline, OutboxRelayBuilder> settings,
      ObjectProvider<MeterRegistry> meters,
      ObjectProvider<RequiredTables> tables,
      Optional<BacklogCheck> backlogCheck) {
    super(PHASE);
    this.outbox = outbox;
    this.brokers = brokers;
    this.settings = settings;
    this.meters = meters;
    this.tables = tables;
    this.backlogCheck = backlogCheck;
  }

  private OutboxRelay open() {
    tables.ifAvailable(required -> required.holdWhileMissing(List.of(RequiredTables.OUTBOX)));
    OutboxRelayBuilder builder = settings.apply(brokers.get(""));
    meters.ifUnique(builder::metrics);
    return builder.start();
  }

  /** The relay that runs, or is to run. */
  public Optional<LateStart<OutboxRelay>> relay() {
    return relay;
  }

  /** The check that runs instead of the relay, if the relay is turned off. */
  public Optional<BacklogCheck> backlogCheck() {
    return backlogCheck;
  }

  @Override
  void onStart() {
    if (backlogCheck.isPresent()) {
      log.info("Outbox {}: the relay is turned off, so other instances must send", outbox.name());
      backlogCheck.get().start();
    } else if (brokers.areKnown()) {
      var unused = brokers.withoutWaiting().map(settings); // a wrong value ends the start

      relay = Optional.of(brokers.startDaemon("relay of outbox " + outbox.name(), this::open));
    } else {
      log.warn("Outbox {}: {}", outbox.name(), NO_BROKER);
    }
  }

  @Override
  void onStop() {
    backlogCheck.ifPresent(BacklogCheck::stop);
    Optional<LateStart<OutboxRelay>> ending = relay;
    relay = Optional.empty();
    ending.ifPresent(one -> brokers.shutdown().close("relay", allowed -> close(one, allowed)));
  }

  private void close(LateStart<OutboxRelay> relay, Duration allowed) {
    var unused = relay.started().map(running -> running.close(allowed));
    relay.close();
    if (relay.started().isEmpty()) {
      log.warn(
          "The application stops before the relay of outbox {} could start. Its messages stay in"
              + " the outbox until a relay runs",
          outbox.name());
    }
  }
}
