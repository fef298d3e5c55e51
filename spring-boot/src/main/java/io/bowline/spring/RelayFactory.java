// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.store.RelayInternals;
import io.bowline.report.SentLog;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.OutboxBacklogMonitor;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.lifecycle.RunningRelays;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;

/** Creates relays with the settings of the service. */
record RelayFactory(
    ApplicationBrokerRegistry brokers,
    RunningRelays runningRelays,
    OutboxProperties properties,
    ProducerProperties producerProperties,
    ObjectProvider<SentLog> sentLogs,
    ObjectProvider<MeterRegistry> meters) {
  /**
   * Creates a relay that has not started.
   *
   * @param label names the outbox in logs, health and metrics
   * @param requireTables throws while the relay must not start
   */
  RelayLifecycle createRelay(
      OutboxStore outbox, String label, String source, Runnable requireTables) {
    return new RelayLifecycle(
        label,
        brokers,
        runningRelays,
        broker -> {
          OutboxRelayBuilder builder =
              properties.applyTo(
                  OutboxRelay.of(
                      outbox,
                      producerProperties.applyToSenderOrRelay(broker.producer(source), sentLogs)));
          meters.ifUnique(builder::metrics);
          RelayInternals.of(builder).setLabel(label);
          return builder;
        },
        requireTables,
        new OutboxBacklogMonitor(
            outbox,
            label,
            !properties.isRelayEnabled(),
            properties.warnAfter(),
            meters::getIfUnique));
  }
}
