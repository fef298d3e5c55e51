// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.MessageInterceptor;
import io.bowline.outbox.OutboxStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.report.SentLog;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.engine.access.TestContextStoreIsolation;
import io.bowline.spring.engine.access.TestContextStoreReservation;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.spring.engine.codec.Jackson2Codec;
import io.bowline.spring.engine.codec.Jackson3Codecs;
import io.bowline.spring.engine.codec.JacksonMapperSelector;
import io.bowline.spring.engine.codec.KafkaSerializerCodecs;
import io.bowline.spring.engine.codec.KeyProperties;
import io.bowline.spring.engine.codec.MessageKeyConverter;
import io.bowline.spring.engine.codec.SerializerProperties;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.databases.DatabaseOutbox;
import io.bowline.spring.engine.event.EventClassScanner;
import io.bowline.spring.engine.event.OutboxAppendingEventListener;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.EarlyListenerScan;
import io.bowline.spring.engine.lifecycle.LateAppendCheck;
import io.bowline.spring.engine.lifecycle.MissingRelayMonitor;
import io.bowline.spring.engine.lifecycle.ProducerProperties;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.spring.engine.lifecycle.ServiceTopicCreator;
import io.bowline.spring.engine.lifecycle.SharedProducer;
import io.bowline.spring.engine.listener.ConnectionPoolCheck;
import io.bowline.spring.engine.listener.Listener;
import io.bowline.spring.engine.listener.ListenerArgumentResolver;
import io.bowline.spring.engine.listener.ListenerConsumerStarter;
import io.bowline.spring.engine.listener.ListenerInboxFactory;
import io.bowline.spring.engine.listener.ListenerMethodScanner;
import io.bowline.spring.engine.listener.ListenerPlaceholderResolver;
import io.bowline.spring.engine.listener.ListenerProperties;
import io.bowline.spring.engine.listener.ListenerRetryStoreSettings;
import io.bowline.spring.engine.listener.ListenerStartContext;
import io.bowline.spring.engine.listener.ListenerStoreProvider;
import io.bowline.spring.engine.listener.ListenerTopicOverlapCheck;
import io.bowline.spring.engine.listener.ListenerValueDecoderFactory;
import io.bowline.spring.engine.listener.SpringHeaderDeriver;
import io.bowline.spring.engine.ported.PortedServiceCodecs;
import io.bowline.spring.engine.ported.SpringPropertyTranslation;
import io.bowline.spring.engine.transaction.append.SendsThroughOutbox;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.validation.Validator;
import tools.jackson.databind.json.JsonMapper;

/** Consumers for methods with {@link BowlineListener}, the {@link BowlineSender}, and values. */
@AutoConfiguration(
    after = {BowlineAutoConfiguration.class, BowlineJdbcAutoConfiguration.class},
    afterName = {
      "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration",
      "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration"
    })
@EnableConfigurationProperties({ListenerProperties.class, KeyProperties.class})
public final class BowlineListenerAutoConfiguration {
  private static final String SENDER_BEAN_NAME = "bowlineSender";

  @Bean
  static ListenerMethodScanner bowlineListenerScan(ConfigurableListableBeanFactory beans) {
    return new ListenerMethodScanner(beans);
  }

  @Bean
  ListenerRegistry bowlineListeners(
      ListenerMethodScanner scan,
      MessageKeyConverter keys,
      EventClassRegistry events,
      ApplicationBrokerRegistry brokers,
      ListenerProperties bound,
      SpringPropertyTranslation translation,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    ListenerProperties.rejectUnknownProperties(environment);
    ListenerProperties properties =
        translation.bindWithDefaults("bowline", ListenerProperties.class, bound);
    ListenerRetryStoreSettings.requireValid(properties);
    ListenerValueDecoderFactory values =
        new ListenerValueDecoderFactory(
            beans.getBeanProvider(ValueCodecs.class),
            beans.getBeanProvider(Validator.class),
            properties.ported(),
            events);
    ObjectProvider<HandlerMethodArgumentResolver> resolvers =
        beans.getBeanProvider(HandlerMethodArgumentResolver.class);
    return new ListenerRegistry(
        scan,
        new Listener.Factory(
            new ListenerPlaceholderResolver(beans),
            properties,
            () ->
                ListenerArgumentResolver.ArgumentSources.of(
                    values,
                    new SpringHeaderDeriver(keys, properties),
                    resolvers.orderedStream(),
                    beans)),
        new ListenerConsumerStarter(
            brokers,
            beans.getBeanProvider(ListenerInboxFactory.class),
            beans.getBeanProvider(RetryStore.class),
            beans.getBeanProvider(ListenerStoreProvider.class),
            beans.getBeanProvider(RequiredTablesCheck.class),
            beans.getBeanProvider(ConsumerCustomizer.class),
            beans.getBeanProvider(HandlerInterceptor.class),
            environment,
            new ListenerTopicOverlapCheck(),
            new ConnectionPoolCheck(beans),
            new ListenerStartContext(
                new TestContextStoreIsolation(
                    beans.getBeanProvider(TestContextStoreReservation.class)),
                hasOutbox(beans)
                    || beans.getBeanNamesForType(SentLog.class, true, false).length > 0,
                beans.getBeanNamesForType(BowlineTester.class, true, false).length > 0)),
        events);
  }

  @Bean
  EarlyListenerScan bowlineEarlyListenerScan(
      ServiceTopicCreator topics, ObjectProvider<ListenerRegistry> listeners) {
    // A dependency on the registry would make Spring start the listeners in this early phase.
    return new EarlyListenerScan(
        topics, () -> listeners.getObject().findAndRegisterListenersOnce());
  }

  @Bean
  EventClassRegistry bowlineEventClasses(
      ConfigurableListableBeanFactory beans, ObjectProvider<ApplicationBrokerRegistry> provider) {
    Supplier<ApplicationBrokerRegistry> brokers = SingletonSupplier.of(provider::getObject);
    return new EventClassRegistry(
        event ->
            event.topic(text -> Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "")),
        topic -> brokers.get().createEventTopic(topic));
  }

  @Bean
  MissingRelayMonitor bowlineUnservedTables() {
    return new MissingRelayMonitor();
  }

  @Bean
  static BeanPostProcessor bowlineOwnOutboxes(
      ObjectProvider<EventClassRegistry> events,
      ObjectProvider<MissingRelayMonitor> tables,
      ObjectProvider<LateAppendCheck> lateAppends,
      BeanFactory beans) {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof TransactionalOutbox outbox) {
          outbox.useEventClasses(events.getObject());
          outbox
              .applicationSuppliedOutbox()
              .ifPresentOrElse(
                  given -> watchTablesIfSingleton(given, name),
                  () -> lateAppends.ifAvailable(outbox::reportCommitsTo));
        } else if (bean instanceof JdbcOutbox outbox) {
          watchTablesIfSingleton(outbox, name);
        }
        return bean;
      }

      /*
       * Only the tables of singleton outboxes are watched. A watch lasts as long as the
       * application, so it would leak beans of a shorter scope.
       */
      private void watchTablesIfSingleton(JdbcOutbox outbox, String beanName) {
        if (beans.containsBean(beanName) && beans.isSingleton(beanName)) {
          tables.getObject().watchOutbox(outbox);
        }
      }
    };
  }

  @Bean
  MessageKeyConverter bowlineKeys(SpringPropertyTranslation translation, KeyProperties own) {
    return translation.createKeyConverter(own);
  }

  @Bean
  ValueMessageConverter bowlineValueMessages(
      ObjectProvider<ValueCodecs> codecs, MessageKeyConverter keys, EventClassRegistry events) {
    return new ValueMessageConverter(codecs, keys, events);
  }

  @Bean
  @Lazy(false)
  SmartInitializingSingleton bowlineEventCheck(
      ApplicationContext context, EventClassRegistry events) {
    return () -> EventClassScanner.findClasses(context).forEach(events::register);
  }

  /**
   * Creates the listener that appends published events to the outbox. A child context gets none if
   * its parent has one, since the parent's receives the child's events too.
   */
  @Bean
  @ConditionalOnMissingBean
  static OutboxAppendingEventListener bowlinePublishedEvents(
      ListableBeanFactory beans, Environment environment) {
    return new OutboxAppendingEventListener(event -> {
      TransactionalOutbox outbox = beans.getBeanProvider(TransactionalOutbox.class).getIfUnique();
      if (outbox == null) {
        throw OutboxAppendingEventListener.notPublishedError(
            event, MissingOutboxCause.describe(beans, environment));
      }
      outbox.appendPublished(event);
    });
  }

  @Bean
  SharedProducer bowlineSharedProducer(
      ApplicationBrokerRegistry brokers,
      ProducerProperties bound,
      SpringPropertyTranslation translation,
      BowlineProperties settings,
      Environment environment,
      ConfigurableListableBeanFactory beans) {
    // With an outbox, direct sends use a source name of their own. A version guard would
    // otherwise mistake their key numbers, which are counted in memory, for those of the
    // outbox.
    boolean outbox = hasOutbox(beans);
    ProducerProperties producer =
        translation.bindWithDefaults("bowline.producer", ProducerProperties.class, bound);
    return new SharedProducer(
        brokers,
        builder -> producer.applyToSender(builder, beans.getBeanProvider(SentLog.class)),
        beans.getBeanProvider(MessageInterceptor.class),
        () -> settings.source(environment) + (outbox ? ".direct" : ""),
        () -> isSenderInjected(beans),
        SingletonSupplier.of(() -> findOutboxOfSender(producer, beans)),
        Objects.requireNonNullElse(producer.maxBlock(), ProducerBuilder.DEFAULT_MAX_BLOCK));
  }

  /** A relay keeps only the order of keys, and of several stores one may have no relay. */
  private static Optional<SendsThroughOutbox> findOutboxOfSender(
      ProducerProperties producer, ListableBeanFactory beans) {
    return producer.orderPerLane()
            || beans.getBeanNamesForType(OutboxStore.class, true, false).length > 1
        ? Optional.empty()
        : Optional.ofNullable(beans.getBeanProvider(SendsThroughOutbox.class).getIfAvailable());
  }

  static boolean isSenderInjected(ConfigurableListableBeanFactory beans) {
    return beans.getDependentBeans(SENDER_BEAN_NAME).length > 0;
  }

  private static boolean hasOutbox(ListableBeanFactory beans) {
    return beans.getBeanNamesForType(DatabaseOutbox.Factory.class, true, false).length > 0
        || beans.getBeanNamesForType(OutboxStore.class, true, false).length > 0;
  }

  @Bean(SENDER_BEAN_NAME)
  @ConditionalOnMissingBean
  BowlineSender bowlineSender(SharedProducer producer, ValueMessageConverter values) {
    return new BowlineSender(producer, values);
  }

  /**
   * Fails with an explanation when a bean injects the outbox and none could be created. Such a bean
   * is created before the start-up check that reports the same problem.
   */
  @Bean
  @Lazy
  @ConditionalOnProperty("bowline.outbox.name")
  @ConditionalOnMissingBean({OutboxStore.class, TransactionalOutbox.class})
  TransactionalOutbox bowlineMissingOutbox() {
    throw new IllegalStateException(BowlineAutoConfiguration.NO_OUTBOX_MESSAGE);
  }

  /**
   * Converts values with the serializers or converters of a ported service, and otherwise with a
   * JSON mapper.
   */
  @Configuration(proxyBeanMethods = false)
  @Order(-1)
  @Conditional(PortedServiceCodecs.OnPortedService.class)
  @ConditionalOnMissingBean(ValueCodecs.class)
  @EnableConfigurationProperties(SerializerProperties.class)
  static class PortedConfiguration {
    @Bean
    @Primary
    PortedServiceCodecs bowlinePortedValues(
        SpringPropertyTranslation translation,
        SerializerProperties own,
        ConfigurableListableBeanFactory beans) {
      return new PortedServiceCodecs(translation, own, beans);
    }
  }

  /**
   * Converts values with Kafka's serializers. If the application has its own {@code ValueCodecs}
   * bean, their properties are reported as unused.
   */
  @Configuration(proxyBeanMethods = false)
  @Order(0)
  @Conditional(SerializerProperties.OnSerializerConfigured.class)
  @ConditionalOnMissingBean(ValueCodecs.class)
  @EnableConfigurationProperties(SerializerProperties.class)
  static class SerializerConfiguration {
    @Bean
    ValueCodecs bowlineValues(SerializerProperties settings, ResourceLoader classes) {
      return new KafkaSerializerCodecs(settings, classes.getClassLoader());
    }
  }

  /**
   * Converts values with a mapper of Jackson 3, as on Boot 4, even if a library has brought Jackson
   * 2.
   */
  @Configuration(proxyBeanMethods = false)
  @Order(1)
  @ConditionalOnClass(JsonMapper.class)
  @ConditionalOnBean(JsonMapper.class)
  static class Jackson3Configuration {
    @Bean
    @ConditionalOnMissingBean(ignored = PortedServiceCodecs.class)
    ValueCodecs bowlineValues(
        ObjectProvider<JsonMapper> mappers, Environment environment, ResourceLoader classes) {
      return new Jackson3Codecs(
          () -> JacksonMapperSelector.chooseMapper(mappers, _ -> true).orElseThrow(),
          environment,
          classes.getClassLoader());
    }
  }

  /**
   * Converts values with Jackson 2, as on Boot 3, which has no mapper of its own without
   * spring-web.
   */
  @Configuration(proxyBeanMethods = false)
  @Order(2)
  @ConditionalOnClass(ObjectMapper.class)
  static class Jackson2Configuration {
    @Bean
    @ConditionalOnMissingBean(ignored = PortedServiceCodecs.class)
    ValueCodecs bowlineValues(ListableBeanFactory beans, Environment environment) {
      Supplier<ObjectMapper> mapper =
          SingletonSupplier.of(() -> Jackson2Codec.findOrCreateMapper(beans, environment));
      return type -> new Jackson2Codec(mapper.get(), type, environment);
    }
  }

  /** Converts values with the library Jackson 3 alone, without Boot's module for it. */
  @Configuration(proxyBeanMethods = false)
  @Order(3)
  @ConditionalOnClass(JsonMapper.class)
  static class PlainJackson3Configuration {
    @Bean
    @ConditionalOnMissingBean(ignored = PortedServiceCodecs.class)
    ValueCodecs bowlineValues(Environment environment, ResourceLoader classes) {
      return new Jackson3Codecs(
          () -> {
            JacksonMapperSelector.requireNoJacksonProperties(environment);
            return JsonMapper.builder().findAndAddModules().build();
          },
          environment,
          classes.getClassLoader());
    }
  }
}
