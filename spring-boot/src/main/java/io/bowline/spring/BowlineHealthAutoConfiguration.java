// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.spring.ServiceHealthAggregator.HealthReport;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.MissingRelayMonitor;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** What Actuator shows: endpoints, and health, whose classes differ between Boot 3 and 4. */
@AutoConfiguration(
    after = {BowlineJdbcAutoConfiguration.class, BowlineListenerAutoConfiguration.class})
public final class BowlineHealthAutoConfiguration {

  @Bean
  MessagingComponents bowlineParts(
      BrokerConnection connection,
      ListenerRegistry listeners,
      ObjectProvider<RelayLifecycle> relay,
      Optional<AdditionalRelay> additionalRelay,
      Optional<RoutedDatabaseRegistry> databases,
      MissingRelayMonitor unservedTables,
      ObjectProvider<ReliableConsumer> others) {
    return new MessagingComponents(
        connection,
        listeners,
        relay.getIfAvailable(),
        additionalRelay,
        databases,
        unservedTables,
        others.orderedStream().toList());
  }

  /** The Actuator endpoints, which are the same in Spring Boot 3 and 4. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Endpoint.class)
  static class EndpointConfiguration {
    @Bean
    BowlineEndpoint bowlineEndpoint(MessagingComponents parts) {
      return new BowlineEndpoint(parts);
    }

    /** A Boot without {@code Access} would ignore that this endpoint is off by default. */
    @Bean
    @ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.Access")
    BowlineListenersEndpoint bowlineListenersEndpoint(ListenerRegistry listeners) {
      return new BowlineListenersEndpoint(listeners);
    }

    @Bean
    static UnknownEndpointFieldCheck bowlineUnknownEndpointFields() {
      return new UnknownEndpointFieldCheck();
    }
  }

  /** The health indicator for Spring Boot 3. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(name = "management.health.bowline.enabled", matchIfMissing = true)
  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  static class Boot3Configuration {
    @Bean
    org.springframework.boot.actuate.health.HealthIndicator bowlineHealthIndicator(
        MessagingComponents parts) {
      return () -> {
        HealthReport report = ServiceHealthAggregator.of(parts);
        return org.springframework.boot.actuate.health.Health.status(report.level().name())
            .withDetails(report.details())
            .build();
      };
    }
  }

  /** The health indicator for Spring Boot 4. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(name = "management.health.bowline.enabled", matchIfMissing = true)
  @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
  @ConditionalOnMissingClass("org.springframework.boot.actuate.health.HealthIndicator")
  static class Boot4Configuration {
    @Bean
    org.springframework.boot.health.contributor.HealthIndicator bowlineHealthIndicator(
        MessagingComponents parts) {
      return () -> {
        HealthReport report = ServiceHealthAggregator.of(parts);
        return org.springframework.boot.health.contributor.Health.status(report.level().name())
            .withDetails(report.details())
            .build();
      };
    }
  }
}
