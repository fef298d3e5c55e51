// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.OutboxStore;
import io.bowline.report.SentLog;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.OutboxBacklogMonitor;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import java.util.Map;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Creates relays with the settings of the service.
 *
 * @param meterRegistriesByOutbox lets a relay share its meters with a predecessor that is still
 *     closing
 */
record RelayFactory(
    ApplicationBrokerRegistry brokers,
    OutboxProperties properties,
    ProducerProperties producerProperties,
    ObjectProvider<SentLog> sentLogs,
    ObjectProvider<MeterRegistry> meters,
    Map<String, MeterRegistry> meterRegistriesByOutbox) {
  /**
   * Creates a relay that has not started.
   *
   * @param label names the outbox in health and metrics
   * @param requireTables throws while the relay must not start
   */
  RelayLifecycle createRelay(
      OutboxStore outbox, String label, String source, Runnable requireTables) {
    return new RelayLifecycle(
        label,
        brokers,
        broker -> {
          OutboxRelayBuilder builder =
              properties.applyTo(
                  OutboxRelay.of(
                      outbox,
                      producerProperties.applyToSenderOrRelay(broker.producer(source), sentLogs)));
          meters.ifUnique(
              registry ->
                  builder.metrics(
                      label.equals(outbox.name())
                          ? registry
                          : meterRegistriesByOutbox.computeIfAbsent(
                              label, any -> withOutboxTag(registry, label))));
          return builder;
        },
        requireTables,
        properties.isRelayEnabled()
            ? Optional.empty()
            : Optional.of(new OutboxBacklogMonitor(outbox, properties.warnAfter())));
  }

  /**
   * Returns a registry whose meters have this label as their outbox tag. No tag is added, since
   * Prometheus needs the same tags on all meters of a name.
   */
  private static MeterRegistry withOutboxTag(MeterRegistry registry, String label) {
    CompositeMeterRegistry labelled = new CompositeMeterRegistry(registry.config().clock());
    labelled.config().meterFilter(MeterFilter.replaceTagValues("outbox", name -> label));
    return labelled.add(registry);
  }
}
