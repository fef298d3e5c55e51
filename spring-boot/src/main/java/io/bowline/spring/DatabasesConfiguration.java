// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.databases.DatabaseOutbox;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.append.JdbcOutboxWriter;
import java.util.Optional;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.PlatformTransactionManager;

/** The outboxes of a service that has a bean of type {@link BowlineDatabases}. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBean(BowlineDatabases.class)
final class DatabasesConfiguration {
  @Bean
  RoutedDatabaseRegistry bowlineServedDatabases(
      BowlineDatabases declared,
      BowlineTableCreator tables,
      DatabaseProperties properties,
      Optional<JdbcOutboxFactory> stores,
      Optional<DatabaseOutbox.Factory> outboxes,
      ApplicationBrokerRegistry brokers) {
    if (properties.routesToReplicas()) {
      throw new IllegalStateException(
          "bowline.database.routes-to-replicas says that all writes go to one database, but there"
              + " is a bean of type BowlineDatabases. Remove one of the two");
    }
    RoutedDatabaseRegistry databases =
        new RoutedDatabaseRegistry(declared.poolsByName, tables, outboxes, brokers.shutdownTime());
    stores.ifPresent(factory -> databases.addRequiredTables(factory.requiredTables()));
    return databases;
  }

  /**
   * Creates the factory for the outbox of each database. Each database numbers the messages of a
   * key by itself, and therefore sends under a source of its own.
   */
  @Bean
  @ConditionalOnProperty("bowline.outbox.name")
  DatabaseOutbox.Factory bowlineDatabaseOutboxes(
      JdbcOutboxFactory stores,
      RelayFactory relays,
      PlatformTransactionManager transactions,
      ListableBeanFactory beans) {
    if (beans.getBeanNamesForType(JdbcOutbox.class, true, false).length > 0) {
      throw new IllegalStateException(
          "A bean of type JdbcOutbox would get no relay, since BowlineDatabases creates an outbox"
              + " for each database. Remove that bean, and set the properties bowline.outbox.*");
    }
    return (database, pool, requireTables) -> {
      String source = stores.source() + "-" + database;
      JdbcOutbox store = stores.createOutbox(pool, source, transactions);
      return new DatabaseOutbox(
          store,
          relays.createRelay(store, store.name() + "/" + database, source, requireTables),
          store.watchTables());
    };
  }

  @Bean
  @ConditionalOnProperty("bowline.outbox.name")
  @ConditionalOnMissingBean
  TransactionalOutbox bowlineRoutedOutbox(
      RoutedDatabaseRegistry databases,
      JdbcOutboxFactory stores,
      PlatformTransactionManager transactions,
      ObjectProvider<ValueMessageConverter> values) {
    String name = stores.outboxName();
    return new TransactionalOutbox(
        new JdbcOutboxWriter(
            name, session -> databases.findOutbox(name, session), stores.database(), transactions),
        values.getIfAvailable(TransactionalOutbox::textAndBytesConverter));
  }
}
