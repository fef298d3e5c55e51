// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.outbox.OutboxStore;
import io.bowline.spring.engine.access.BrokerAccessSettings;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.ConnectionProperties;
import io.bowline.spring.engine.lifecycle.KafkaInfoLogFilter;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.ServiceTopicCreator;
import io.bowline.spring.engine.lifecycle.ShutdownTimeBudget;
import io.bowline.spring.engine.lifecycle.SpringAmqpDeclarer;
import io.bowline.spring.engine.lifecycle.TopicProperties;
import io.bowline.spring.engine.listener.IgnoredPropertyWarnings;
import io.bowline.spring.engine.ported.SpringPropertyTranslation;
import io.bowline.spring.engine.ported.UnusedSpringConfigCheck;
import io.bowline.transport.Credentials;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * The connection to the broker, by the properties {@code bowline.*}, {@code spring.kafka.*} and
 * {@code spring.rabbitmq.*}, or by a service connection.
 */
@AutoConfiguration
@EnableConfigurationProperties({
  BowlineProperties.class,
  ConnectionProperties.class,
  ProducerProperties.class,
  TopicProperties.class
})
public final class BowlineAutoConfiguration {

  /** The bean exists if {@code bowline.outbox.name} was set when Spring chose the beans. */
  static final String OUTBOX_CHECK_BEAN_NAME = "bowlineRequiredOutbox";

  static final String NO_OUTBOX_MESSAGE =
      "bowline.outbox.name is set, but there is no outbox: it needs spring-jdbc and one"
          + " DataSource, or a primary one. Add spring-boot-starter-jdbc and"
          + " spring.datasource.url, or remove the property. For MongoDB, add"
          + " bowline-store-mongodb and declare a MongoTransactionManager, with that class as the"
          + " return type of its @Bean method";

  @Bean
  ServiceTopicCreator bowlineServiceTopics(
      BowlineProperties settings,
      TopicProperties properties,
      SpringAmqpDeclarer springAmqp,
      ObjectProvider<BrokerAccessHolder> access) {
    Optional<BrokerAccessSettings> found =
        access.stream().flatMap(one -> one.brokerAccess.stream()).findAny();
    return new ServiceTopicCreator(
        settings,
        properties,
        springAmqp,
        found.filter(one -> one.brokerKind().equals("memory")).isPresent(),
        found.filter(one -> !one.queueProperties().isEmpty()).isPresent());
  }

  @Bean
  ApplicationBrokerRegistry bowlineBrokers(
      BeanFactory beans, BrokerConnection connection, ServiceTopicCreator topics) {
    return new ApplicationBrokerRegistry(beans, connection, topics);
  }

  @Bean
  SpringAmqpDeclarer bowlineAmqpDeclarations(ConfigurableListableBeanFactory beans) {
    return new SpringAmqpDeclarer(beans);
  }

  @Bean
  SpringPropertyTranslation bowlineTranslation(
      Environment environment,
      ObjectProvider<BrokerAccessHolder> access,
      ConfigurableListableBeanFactory beans) {
    String system =
        access.stream()
            .flatMap(one -> one.brokerAccess.stream())
            .findAny()
            .map(BrokerAccessSettings::brokerKind)
            .orElse("");
    SpringPropertyTranslation translation = SpringPropertyTranslation.of(environment, system);
    UnusedSpringConfigCheck.checkUnusedSpringConfiguration(translation, environment, beans);
    return translation;
  }

  @Bean
  SmartInitializingSingleton bowlineIgnoredProperties(
      ApplicationContext context, BowlineProperties settings, BrokerConnection connection) {
    return () -> {
      IgnoredPropertyWarnings.warnOfUnknown(context);
      IgnoredPropertyWarnings.warnOfUnusedTopicsOrAudit(settings, connection);
    };
  }

  @Bean
  @ConditionalOnBean(BowlineDatabases.class)
  SmartInitializingSingleton bowlineRequiredDatabases(
      ObjectProvider<RoutedDatabaseRegistry> served) {
    return () -> {
      if (served.getIfAvailable() == null) {
        throw new IllegalStateException(
            "The bean of type BowlineDatabases would be ignored. It needs one DataSource, or a"
                + " primary one, that routes to these databases, and does not work with MongoDB");
      }
    };
  }

  @Bean(OUTBOX_CHECK_BEAN_NAME)
  @ConditionalOnProperty("bowline.outbox.name")
  @ConditionalOnMissingBean(BowlineDatabases.class)
  SmartInitializingSingleton bowlineRequiredOutbox(ApplicationContext context) {
    return () -> {
      if (BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, OutboxStore.class).length
          == 0) {
        throw new IllegalStateException(NO_OUTBOX_MESSAGE);
      }
    };
  }

  /**
   * The connection of an application that declares its own brokers. The topics are created on the
   * only or primary one.
   */
  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  BrokerConnection bowlineDeclaredConnection(
      BowlineProperties settings,
      ServiceTopicCreator topics,
      ObjectProvider<Bowline> declared,
      ApplicationContext context) {
    IgnoredPropertyWarnings.warnOfIgnoredConnectionProperties(context.getEnvironment());
    Runnable connect =
        () -> {
          if (!settings.topics().isEmpty()) {
            topics.createAndAuditConfiguredTopics(
                declared.getIfUnique(BowlineAutoConfiguration::throwAmbiguousBroker));
          }
        };
    return new BrokerConnection(
        declared::getObject,
        "",
        connect,
        () -> {},
        new ShutdownTimeBudget(context.getEnvironment()));
  }

  private static Bowline throwAmbiguousBroker() {
    throw new IllegalStateException(
        "bowline.topics needs one broker, and there are several beans of type Bowline. Mark one"
            + " with @Primary, or remove the property and call admin().ensure on each");
  }

  /** How to reach the broker, if there is an address. Closing it removes copies of key stores. */
  record BrokerAccessHolder(Optional<BrokerAccessSettings> brokerAccess) implements AutoCloseable {
    boolean isInMemory() {
      return brokerAccess.filter(access -> access.brokerKind().equals("memory")).isPresent();
    }

    @Override
    public void close() {
      brokerAccess.ifPresent(access -> access.cleanUpAfterClose().run());
    }
  }

  /** Creates the connection to the broker, unless the application declares its own brokers. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingBean(Bowline.class)
  static class ConnectionConfiguration {

    @Bean
    BrokerAccessHolder bowlineAccess(BowlineProperties settings, ApplicationContext context) {
      return new BrokerAccessHolder(BrokerAccessSettings.of(settings, context));
    }

    @Bean(destroyMethod = "close")
    BrokerConnection bowlineConnection(
        BrokerAccessHolder given, BowlineProperties settings, ApplicationContext context) {
      return given
          .brokerAccess
          .map(access -> createConnection(access, settings, context))
          .orElseGet(() ->
              new BrokerConnection(
                  null, "", () -> {}, () -> {}, new ShutdownTimeBudget(context.getEnvironment())));
    }

    /**
     * Offers the connection to the broker as a bean. It is lazy, since a service that does not
     * inject it needs no broker address.
     */
    @Bean(destroyMethod = "")
    @Lazy
    Bowline bowline(BrokerConnection connection) {
      return connection.getEvenIfUnreachable();
    }
  }

  private static BrokerConnection createConnection(
      BrokerAccessSettings access, BowlineProperties settings, ApplicationContext beans) {
    beans.getBean(ProducerProperties.class).requireDeadlineCovers(settings.confirmTimeout());
    Bowline.Builder builder =
        Bowline.at(access.address())
            .connectTimeout(settings.connectTimeout())
            .confirmTimeout(settings.confirmTimeout())
            .acceptBrokerChange(beans.getBean(ConnectionProperties.class).acceptBrokerChange());
    if (settings.audit() != null) {
      builder.audit(AuditMode.OFF); // ServiceTopicAuditor does what was chosen
    }
    Map<String, String> translated =
        new HashMap<>(beans.getBean(SpringPropertyTranslation.class).transportSettings());
    translated.keySet().removeAll(access.allProperties().keySet());
    translated.forEach(builder::property);
    access.properties().forEach(builder::property);
    beans.getBeanProvider(MeterRegistry.class).ifUnique(builder::metrics);
    beans.getBeanProvider(ObservationRegistry.class).ifUnique(builder::observations);
    beans
        .<Supplier<Credentials>>getBeanProvider(
            ResolvableType.forClassWithGenerics(Supplier.class, Credentials.class))
        .ifAvailable(builder::credentials);
    Bowline broker =
        builder.connectLazily(
            beans.getBean(ServiceTopicCreator.class)::createAndAuditConfiguredTopics);
    SpringAmqpDeclarer declarations = beans.getBean(SpringAmqpDeclarer.class);
    Runnable restoreLogging =
        access.brokerKind().equals("kafka")
                && ClassUtils.isPresent(
                    "ch.qos.logback.classic.LoggerContext",
                    BowlineAutoConfiguration.class.getClassLoader())
            ? KafkaInfoLogFilter.install()
            : () -> {};
    return new BrokerConnection(
        () -> broker,
        access.brokerKind(),
        () -> {
          if (access.brokerKind().equals("rabbitmq")) {
            declarations.declareOnceBeansExist();
          }
          broker.admin();
        },
        () -> {
          broker.close();
          restoreLogging.run();
        },
        new ShutdownTimeBudget(beans.getEnvironment()));
  }
}
