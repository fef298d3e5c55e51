// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.Bowline;
import io.bowline.outbox.OutboxStore;
import io.bowline.spring.engine.access.BrokerAccess;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.databases.ServedDatabases;
import io.bowline.spring.engine.lifecycle.AmqpDeclarations;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.Brokers;
import io.bowline.spring.engine.lifecycle.ConnectionProperties;
import io.bowline.spring.engine.lifecycle.KafkaLogging;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.ServiceTopics;
import io.bowline.spring.engine.lifecycle.ShutdownTime;
import io.bowline.spring.engine.lifecycle.TopicProperties;
import io.bowline.spring.engine.listener.IgnoredProperties;
import io.bowline.spring.engine.ported.Leftovers;
import io.bowline.spring.engine.ported.Translation;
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
public final class BowlineAutoConfiguration {

  static final String NO_OUTBOX_MESSAGE =
      "bowline.outbox.name is set, but there is no outbox: it needs spring-jdbc and one"
          + " DataSource, or a primary one. Add spring-boot-starter-jdbc and"
          + " spring.datasource.url, or remove the property. For MongoDB, add"
          + " bowline-store-mongodb and declare a MongoTransactionManager, with that class as the"
          + " return type of its @Bean method";

  @Bean
  ServiceTopics bowlineServiceTopics(
      BowlineProperties settings, TopicProperties properties, ObjectProvider<Access> access) {
    Optional<BrokerAccess> found =
        access.stream().flatMap(one -> one.brokerAccess.stream()).findAny();
    return new ServiceTopics(
        settings,
        properties,
        found.filter(one -> one.brokerKind().equals("memory")).isPresent(),
        found.filter(one -> !one.queueProperties().isEmpty()).isPresent());
  }

  @Bean
  Brokers bowlineBrokers(BeanFactory beans, BrokerConnection connection, ServiceTopics topics) {
    return new Brokers(beans, connection, topics);
  }

  @Bean
  AmqpDeclarations bowlineAmqpDeclarations(BeanFactory beans) {
    return new AmqpDeclarations(beans);
  }

  @Bean
  Translation bowlineTranslation(
      Environment environment,
      ObjectProvider<Access> access,
      ConfigurableListableBeanFactory beans) {
    String system =
        access.stream()
            .flatMap(one -> one.brokerAccess.stream())
            .findAny()
            .map(BrokerAccess::brokerKind)
            .orElse("");
    Translation translation = Translation.of(environment, system);
    Leftovers.checkUnusedSpringConfiguration(translation, environment, beans);
    return translation;
  }

  @Bean
  SmartInitializingSingleton bowlineIgnoredProperties(
      ApplicationContext context, BowlineProperties settings, BrokerConnection connection) {
    return () -> {
      IgnoredProperties.warnOfUnknown(context);
      IgnoredProperties.warnOfUnusedTopicsOrAudit(settings, connection);
    };
  }

  @Bean
  @ConditionalOnBean(BowlineDatabases.class)
  SmartInitializingSingleton bowlineRequiredDatabases(ObjectProvider<ServedDatabases> served) {
    return () -> {
      if (served.getIfAvailable() == null) {
        throw new IllegalStateException(
            "The bean of type BowlineDatabases would be ignored. It needs one DataSource, or a"
                + " primary one, that routes to these databases, and does not work with MongoDB");
      }
    };
  }

  @Bean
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
      ServiceTopics topics,
      ObjectProvider<Bowline> declared,
      ApplicationContext context) {
    IgnoredProperties.warnOfIgnoredConnectionProperties(context.getEnvironment());
    Runnable connect =
        () -> {
          if (!settings.topics().isEmpty()) {
            topics.createAndAuditConfiguredTopics(
                declared.getIfUnique(BowlineAutoConfiguration::throwAmbiguousBroker));
          }
        };
    return new BrokerConnection(
        declared::getObject, "", connect, () -> {}, new ShutdownTime(context.getEnvironment()));
  }

  private static Bowline throwAmbiguousBroker() {
    throw new IllegalStateException(
        "bowline.topics needs one broker, and there are several beans of type Bowline. Mark one"
            + " with @Primary, or remove the property and call admin().ensure on each");
  }

  /** How to reach the broker, if there is an address. Closing it removes copies of key stores. */
  record Access(Optional<BrokerAccess> brokerAccess) implements AutoCloseable {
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
    Access bowlineAccess(BowlineProperties settings, ApplicationContext context) {
      return new Access(BrokerAccess.of(settings, context));
    }

    @Bean(destroyMethod = "close")
    BrokerConnection bowlineConnection(
        Access given, BowlineProperties settings, ApplicationContext context) {
      return given
          .brokerAccess
          .map(access -> createConnection(access, settings, context))
          .orElseGet(
              () ->
                  new BrokerConnection(
                      null, "", () -> {}, () -> {}, new ShutdownTime(context.getEnvironment())));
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
      BrokerAccess access, BowlineProperties settings, ApplicationContext beans) {
    beans.getBean(ProducerProperties.class).requireDeadlineCovers(settings.confirmTimeout());
    Bowline.Builder builder =
        Bowline.at(access.address())
            .connectTimeout(settings.connectTimeout())
            .confirmTimeout(settings.confirmTimeout())
            .acceptBrokerChange(beans.getBean(ConnectionProperties.class).acceptBrokerChange());
    Map<String, String> translated =
        new HashMap<>(beans.getBean(Translation.class).transportSettings());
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
        builder.connectLazily(beans.getBean(ServiceTopics.class)::createAndAuditConfiguredTopics);
    AmqpDeclarations declarations = beans.getBean(AmqpDeclarations.class);
    boolean declares =
        access.brokerKind().equals("rabbitmq")
            && (SpringProject.isPortedFromSpringMessaging(beans.getEnvironment())
                || !access.queueProperties().isEmpty());
    Runnable restoreLogging =
        access.brokerKind().equals("kafka")
                && ClassUtils.isPresent(
                    "ch.qos.logback.classic.LoggerContext",
                    BowlineAutoConfiguration.class.getClassLoader())
            ? KafkaLogging.install()
            : () -> {};
    return new BrokerConnection(
        () -> broker,
        access.brokerKind(),
        () -> {
          if (declares) {
            declarations.declareOnceBeansExist();
          }
          broker.admin();
        },
        () -> {
          broker.close();
          restoreLogging.run();
        },
        new ShutdownTime(beans.getEnvironment()));
  }

  /**
   * The property classes are enabled in a separate class, since the javadoc tool of JDK 17 fails on
   * a record that it does not document.
   */
  @Configuration(proxyBeanMethods = false)
  @EnableConfigurationProperties({
    BowlineProperties.class,
    ConnectionProperties.class,
    ProducerProperties.class,
    TopicProperties.class
  })
  static class Settings {}
}
