// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxStore;
import io.bowline.report.SentLog;
import io.bowline.spring.engine.access.TestContextOutboxIsolation;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.LateAppendCheck;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.RelayCloseTimer;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.spring.engine.lifecycle.RunningRelays;
import io.bowline.spring.engine.ported.SpringPropertyTranslation;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** The relay of the service's outbox, in any database. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(OutboxProperties.class)
final class RelayConfiguration {
  @Bean
  TestContextOutboxIsolation bowlineTestOutboxes() {
    return new TestContextOutboxIsolation();
  }

  @Bean
  RunningRelays bowlineRunningRelays() {
    return new RunningRelays();
  }

  @Bean
  LateAppendCheck bowlineLateAppends(
      OutboxProperties relay,
      ObjectProvider<ApplicationBrokerRegistry> brokers,
      RunningRelays running) {
    return new LateAppendCheck(
        () -> relay.isRelayEnabled() && brokers.getObject().hasBroker(), running);
  }

  @Bean
  RelayCloseTimer bowlineRelayCloseTimer(
      ConfigurableApplicationContext context,
      ApplicationBrokerRegistry brokers,
      RunningRelays running) {
    return new RelayCloseTimer(context, brokers.shutdownTime(), running);
  }

  @Bean
  RelayCloseTimer.Cancellation bowlineRelayCloseTimerCancellation(
      ObjectProvider<RelayCloseTimer> timer) {
    return new RelayCloseTimer.Cancellation(timer::getObject);
  }

  @Bean
  RelayFactory bowlineRelayFactory(
      ApplicationBrokerRegistry brokers,
      RunningRelays running,
      OutboxProperties relay,
      ProducerProperties producer,
      SpringPropertyTranslation translation,
      ObjectProvider<SentLog> logs,
      ObjectProvider<MeterRegistry> meters) {
    relay.requireKeyOrderSuffices(
        translation
            .bindWithDefaults("bowline.producer", ProducerProperties.class, producer)
            .orderPerLane());
    return new RelayFactory(brokers, running, relay, producer, logs, meters);
  }

  @Bean
  @ConditionalOnMissingBean(BowlineDatabases.class)
  RelayLifecycle bowlineRelay(
      OutboxStore outbox,
      RelayFactory relays,
      BowlineProperties settings,
      Environment environment,
      ObjectProvider<RequiredTablesCheck> tables) {
    return createRelay(outbox, relays, settings.source(environment), tables);
  }

  /** Asks for its store under the same name as {@link #bowlineRelay}, to get the same bean. */
  @Bean
  @ConditionalOnMissingBean(BowlineDatabases.class)
  AdditionalRelay bowlineAdditionalRelay(
      OutboxStore outbox,
      RelayFactory relays,
      BowlineProperties settings,
      Environment environment,
      ObjectProvider<RequiredTablesCheck> tables,
      ObjectProvider<BowlineTableCreator> creator,
      ConfigurableListableBeanFactory beans) {
    return new AdditionalRelay(
        outbox,
        beans,
        () -> {
          creator.forEach(_ -> {}); // it and the migrations before it may be lazy too
          return tables.stream().anyMatch(RequiredTablesCheck::checkIfOutboxTableIsMissing);
        },
        () ->
            relays.properties().isRelayEnabled()
                && tables.stream().noneMatch(RequiredTablesCheck::isDatabaseUnsupported),
        store -> createRelay(store, relays, settings.source(environment), tables));
  }

  private static RelayLifecycle createRelay(
      OutboxStore outbox,
      RelayFactory relays,
      String source,
      ObjectProvider<RequiredTablesCheck> tables) {
    return relays.createRelay(
        outbox,
        outbox.name(),
        source,
        () ->
            tables.ifAvailable(
                required -> required.throwIfStillMissing(RequiredTablesCheck.RELAY_TABLES)));
  }
}
