// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.spring.BowlineProperties.Topic;
import io.bowline.spring.engine.access.BrokerAccess;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.Brokers;
import io.bowline.spring.engine.listener.IgnoredProperties;
import io.bowline.transport.Credentials;
import io.bowline.transport.Provisioning;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.ResolvableType;

/**
 * The connection to the broker, by the properties {@code bowline.*}, {@code spring.kafka.*} and
 * {@code spring.rabbitmq.*}, or by a service connection.
 */
@AutoConfiguration
@EnableConfigurationProperties(BowlineProperties.class)
public final class BowlineAutoConfiguration {
  private static final Logger log = LoggerFactory.getLogger(BowlineAutoConfiguration.class);

  @Bean
  Brokers bowlineBrokers(
      BeanFactory beans, BrokerConnection connection, BowlineProperties settings) {
    return new Brokers(beans, connection, settings.topics());
  }

  @Bean
  SmartInitializingSingleton bowlineIgnoredProperties(
      ApplicationContext context, BowlineProperties settings, BrokerConnection connection) {
    return () -> {
      IgnoredProperties.warnOfUnknown(context);
      IgnoredProperties.warnOfTopics(settings, connection);
    };
  }

  /** Where the application declares its own brokers: the only or primary one gets the topics. */
  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  BrokerConnection bowlineDeclaredConnection(
      BowlineProperties settings, ObjectProvider<Bowline> declared, ApplicationContext context) {
    IgnoredProperties.warnOfConnection(context.getEnvironment());
    Runnable connect =
        () -> {
          if (!settings.topics().isEmpty()) {
            prepare(declared.getIfUnique(BowlineAutoConfiguration::ambiguous), settings);
          }
        };
    return new BrokerConnection(declared::getObject, "", connect, () -> {});
  }

  private static Bowline ambiguous() {
    throw new IllegalStateException(
        "bowline.topics needs one broker, and there are several beans of type Bowline. Mark one"
            + " with @Primary, or remove the property and call admin().ensure on each");
  }

  /** Unless the application declares its own brokers. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingBean(Bowline.class)
  static class ConnectionConfiguration {

    @Bean(destroyMethod = "close")
    BrokerConnection bowlineConnection(BowlineProperties settings, ApplicationContext context) {
      return BrokerAccess.of(settings, context)
          .map(access -> connection(access, settings, context))
          .orElseGet(() -> new BrokerConnection(null, "", () -> {}, () -> {}));
    }

    /** Lazy, since a service that does not inject it needs no address. */
    @Bean(destroyMethod = "")
    @Lazy
    Bowline bowline(BrokerConnection connection) {
      return connection.evenIfAway();
    }
  }

  private static BrokerConnection connection(
      BrokerAccess access, BowlineProperties settings, BeanFactory beans) {
    Bowline.Builder builder =
        Bowline.at(access.address())
            .connectTimeout(settings.connectTimeout())
            .confirmTimeout(settings.confirmTimeout());
    access.properties().forEach(builder::property);
    beans.getBeanProvider(MeterRegistry.class).ifUnique(builder::metrics);
    beans.getBeanProvider(ObservationRegistry.class).ifUnique(builder::observations);
    beans
        .<Supplier<Credentials>>getBeanProvider(
            ResolvableType.forClassWithGenerics(Supplier.class, Credentials.class))
        .ifAvailable(builder::credentials);
    Bowline broker = builder.connectLazily(reached -> prepare(reached, settings));
    return new BrokerConnection(
        () -> broker,
        access.system(),
        broker::admin,
        () -> {
          broker.close();
          access.release().run();
        });
  }

  private static void prepare(Bowline broker, BowlineProperties settings) {
    for (Topic topic : settings.topics()) {
      Provisioning found = broker.admin().ensure(topic.spec());
      if (!found.isAsAsked()) {
        log.warn("Topic {} is not as bowline.topics says, and was not changed:\n{}", topic, found);
      }
    }
    if (settings.audit() != AuditMode.OFF) {
      broker.audit(settings.audit(), settings.topics().stream().map(Topic::audited).toList());
    }
  }
}
