// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.report.SentLog;
import io.bowline.spring.engine.access.TestOutboxes;
import io.bowline.spring.engine.lifecycle.BacklogCheck;
import io.bowline.spring.engine.lifecycle.Brokers;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.lifecycle.RequiredTables;
import io.bowline.spring.engine.ported.Translation;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** The relay of the service's outbox, in any database. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(OutboxProperties.class)
final class RelayConfiguration {
  @Bean
  TestOutboxes bowlineTestOutboxes() {
    return new TestOutboxes();
  }

  @Bean
  RelayLifecycle bowlineRelay(
      OutboxStore outbox,
      Brokers brokers,
      BowlineProperties settings,
      Environment environment,
      OutboxProperties relay,
      ProducerProperties producer,
      Translation translation,
      ObjectProvider<SentLog> logs,
      ObjectProvider<MeterRegistry> meters,
      ObjectProvider<RequiredTables> tables) {
    relay.requireOrder(
        translation
            .completed("bowline.producer", ProducerProperties.class, producer)
            .orderPerLane());
    String source = settings.source(environment);
    return new RelayLifecycle(
        outbox,
        brokers,
        broker ->
            relay.applyTo(
                OutboxRelay.of(outbox, producer.applyToAny(broker.producer(source), logs))),
        meters,
        tables,
        relay.isRelayEnabled()
            ? Optional.empty()
            : Optional.of(new BacklogCheck(outbox, relay.warnAfter())));
  }
}
