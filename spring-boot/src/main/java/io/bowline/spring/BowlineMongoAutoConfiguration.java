// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.message.MessageInterceptor;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.spring.BowlineAutoConfiguration.BrokerAccessHolder;
import io.bowline.spring.engine.access.TestContextOutboxIsolation;
import io.bowline.spring.engine.access.TestContextStoreReservation;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.listener.ListenerTransactionAttributeReader;
import io.bowline.spring.engine.mongodb.MongoListenerStoreProvider;
import io.bowline.spring.engine.mongodb.MongoOutboxWriter;
import io.bowline.spring.engine.mongodb.MongoSettings;
import io.bowline.spring.engine.mongodb.SpringMongoDatabase;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.InboxProperties;
import io.bowline.spring.engine.transaction.KeySequenceProperties;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.micrometer.observation.ObservationRegistry;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.data.mongodb.MongoTransactionManager;

/** What Bowline keeps in the service's MongoDB, in the transactions of Spring Data. */
@AutoConfiguration(after = BowlineAutoConfiguration.class)
@ConditionalOnClass({MongoOutbox.class, MongoTransactionManager.class})
@ConditionalOnSingleCandidate(MongoTransactionManager.class)
@ConditionalOnProperty(
    name = "bowline.database.kind",
    havingValue = "mongodb",
    matchIfMissing = true)
@EnableConfigurationProperties({
  DatabaseProperties.class,
  InboxProperties.class,
  KeySequenceProperties.class
})
final class BowlineMongoAutoConfiguration {
  /** The name of the bean that shows that MongoDB is the service's database. */
  static final String DATABASE_BEAN_NAME = "bowlineMongoDatabase";

  @Bean(DATABASE_BEAN_NAME)
  SpringMongoDatabase bowlineMongoDatabase(
      MongoTransactionManager transactions,
      BowlineProperties settings,
      DatabaseProperties chosen,
      Environment environment,
      ListableBeanFactory beans) {
    if (chosen.kind() == null
        && beans.getBeanNamesForType(DataSource.class, true, false).length > 0) {
      throw new IllegalStateException(
          "This service has a DataSource and MongoDB, and Bowline's outbox and inboxes can be in"
              + " only one of them. Set bowline.database.kind to jdbc or mongodb: choose the one"
              + " whose changes the messages announce");
    }
    MongoSettings.requireNoSqlOnlyProperties(environment, settings.outbox().scheduling());
    SpringMongoDatabase database = new SpringMongoDatabase(transactions);
    if (settings.createTables() == BowlineProperties.CreateTables.ALWAYS) {
      MongoSchema.create(database.client(), database.databaseName());
    }
    return database;
  }

  @Bean
  TestContextStoreReservation bowlineTestStores(
      SpringMongoDatabase database, Optional<BrokerAccessHolder> access) {
    return new TestContextStoreReservation(
        access.filter(BrokerAccessHolder::isInMemory).isPresent(), database::databaseName);
  }

  @Bean
  MongoListenerStoreProvider bowlineMongoListenerStores(
      SpringMongoDatabase database,
      InboxProperties properties,
      Environment environment,
      BeanFactory beans) {
    return new MongoListenerStoreProvider(
        database,
        properties.remembers(),
        MongoSettings.inboxTimeout(environment),
        new ListenerTransactionAttributeReader(beans));
  }

  /** The beans of a service that sets {@code bowline.outbox.name}. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty("bowline.outbox.name")
  @Import(RelayConfiguration.class)
  static class OutboxConfiguration {
    /**
     * Creates the outbox in MongoDB. Key sequences are off by default, since Spring does not repeat
     * a transaction after a conflict.
     */
    @Bean
    @ConditionalOnMissingBean
    @Conditional(OnOutboxNotReplaced.class)
    MongoOutbox bowlineOutbox(
        SpringMongoDatabase database,
        TestContextOutboxIsolation names,
        BowlineProperties settings,
        Environment environment,
        OutboxProperties limits,
        ObjectProvider<ObservationRegistry> observations,
        ObjectProvider<MessageInterceptor> interceptors) {
      String name =
          names.reserveUniqueOutboxName(
              settings,
              database::databaseName,
              configured ->
                  Stream.of(
                      MongoOutbox.in(database.client(), database.databaseName(), configured)));
      MongoOutbox outbox =
          MongoOutbox.in(database.client(), database.databaseName(), name)
              .observations(observations.getIfUnique(() -> ObservationRegistry.NOOP));
      for (MessageInterceptor interceptor : interceptors.orderedStream().toList()) {
        outbox = outbox.intercept(interceptor);
      }
      if (Binder.get(environment)
          .bind("bowline.outbox.key-sequences.enabled", Boolean.class)
          .orElse(false)) {
        outbox = outbox.keySequences(settings.source(environment));
      }
      Long most = limits.maxPending();
      outbox = most == null ? outbox : outbox.maxPending(most);
      return limits.warnWhenFull() ? outbox.warnWhenFull() : outbox;
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnBean(MongoOutbox.class)
    TransactionalOutbox bowlineTransactionalOutbox(
        MongoOutbox outbox,
        SpringMongoDatabase database,
        ObjectProvider<ValueMessageConverter> values) {
      return new TransactionalOutbox(
          new MongoOutboxWriter(outbox, database),
          values.getIfAvailable(TransactionalOutbox::textAndBytesConverter));
    }
  }
}
