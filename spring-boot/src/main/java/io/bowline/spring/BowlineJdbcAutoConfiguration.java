// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.attempt.AttemptStore;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSentLog;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.jdbc.engine.tables.MissingTableFinder;
import io.bowline.report.SentLog;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineAutoConfiguration.BrokerAccessHolder;
import io.bowline.spring.engine.access.TestContextOutboxIsolation;
import io.bowline.spring.engine.access.TestContextStoreIsolation;
import io.bowline.spring.engine.access.TestContextStoreReservation;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.databases.RoutedDatabase;
import io.bowline.spring.engine.databases.RoutedDatabaseRegistry;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.spring.engine.listener.BeanListenerStoreProvider;
import io.bowline.spring.engine.listener.ConnectionPool;
import io.bowline.spring.engine.listener.DatabaseRoutingInboxFactory;
import io.bowline.spring.engine.listener.InboxConnectionAllocator;
import io.bowline.spring.engine.listener.JdbcListenerInboxFactory;
import io.bowline.spring.engine.listener.JdbcListenerStoreProvider;
import io.bowline.spring.engine.listener.ListenerInboxFactory;
import io.bowline.spring.engine.listener.ListenerStoreProvider;
import io.bowline.spring.engine.listener.ListenerTransactionAttributeReader;
import io.bowline.spring.engine.listener.SenderDatabases;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.InboxProperties;
import io.bowline.spring.engine.transaction.KeySequenceProperties;
import io.bowline.spring.engine.transaction.append.JdbcOutboxWriter;
import io.bowline.spring.engine.transaction.append.SendsThroughOutbox;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import io.bowline.spring.engine.transaction.connection.StoreTracePredicate;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.ClassUtils;

/** What Bowline keeps in the service's database, in the transactions of Spring. */
@AutoConfiguration(
    after = BowlineAutoConfiguration.class,
    afterName = {
      "io.bowline.spring.BowlineMongoAutoConfiguration",
      // The classes of Spring Boot 3, then those of Spring Boot 4.
      "org.springframework.boot.autoconfigure.transaction.jta.JtaAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration",
      "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
      "org.springframework.boot.transaction.jta.autoconfigure.JtaAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
      "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
    })
@ConditionalOnClass(DataSourceUtils.class)
@ConditionalOnSingleCandidate(DataSource.class)
@ConditionalOnMissingBean(name = BowlineMongoAutoConfiguration.DATABASE_BEAN_NAME)
@Import(DatabasesConfiguration.class)
@EnableConfigurationProperties({
  DatabaseProperties.class,
  InboxProperties.class,
  KeySequenceProperties.class
})
public final class BowlineJdbcAutoConfiguration {
  private static final Logger log = LoggerFactory.getLogger(BowlineJdbcAutoConfiguration.class);

  private static final String ACTUATOR_CLASS =
      "org.springframework.boot.actuate.endpoint.annotation.Endpoint";

  private static final String JDBC_TRACING_CLASS =
      "net.ttddyy.observation.tracing.DataSourceObservationListener";

  private static final String SPRING_TEST_CLASS = "org.springframework.test.context.TestContext";

  /** Only with JDBC tracing, since a predicate makes the observations of each message dearer. */
  @Bean
  @ConditionalOnClass(name = JDBC_TRACING_CLASS)
  static StoreTracePredicate bowlineStoreTraces() {
    return new StoreTracePredicate();
  }

  /**
   * Creates the tables after Flyway and Liquibase have run, since Flyway refuses a schema that has
   * tables and no history.
   */
  @Bean
  @DependsOnDatabaseInitialization
  BowlineTableCreator bowlineTables(
      DataSource database,
      BowlineProperties settings,
      DatabaseProperties chosen,
      Optional<BowlineDatabases> several) {
    chosen.requireJdbc();
    BowlineTableCreator tables = new BowlineTableCreator(settings.createTables(), chosen.tables());
    if (several.isEmpty()) {
      tables.createIfConfigured(database);
    }
    return tables;
  }

  /**
   * A service may wait for its tables if it says that a migration creates them, if Actuator can
   * report that it is not ready, or if it runs in a test, whose scripts come after the start.
   */
  @Bean
  @Lazy(false)
  RequiredTablesCheck bowlineRequiredTables(
      DataSource database, BowlineProperties settings, ApplicationContext context) {
    requireUnscoped(database);
    // ApplicationAvailability is created first so that it gets each event first. A readiness
    // that is published in reply then prevails.
    context.getBeanProvider(ApplicationAvailability.class).forEach(_ -> {});
    boolean mayWait =
        settings.createTables() == BowlineProperties.CreateTables.NEVER
            || ClassUtils.isPresent(ACTUATOR_CLASS, context.getClassLoader())
            || ClassUtils.isPresent(SPRING_TEST_CLASS, context.getClassLoader());
    return new RequiredTablesCheck(new MissingTableFinder(database), context, mayWait);
  }

  /** Spring binds a transaction to the target of a scoped proxy, which a refresh replaces. */
  private static void requireUnscoped(DataSource database) {
    if (CallerTransactionGuard.unwrapSpringProxy(database) instanceof ScopedObject) {
      throw new IllegalStateException(
          "The DataSource is a scoped proxy, as with @RefreshScope. After a refresh, the later"
              + " statements of an open transaction commit alone on the new pool, which can double"
              + " an effect or store a change without its message. Make a DelegatingDataSource"
              + " around it the primary bean, as docs/operation/credentials.md shows");
    }
  }

  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnSingleCandidate(PlatformTransactionManager.class)
  ManagedTransactions bowlineTransactions(
      DataSource database, PlatformTransactionManager transactions) {
    return SpringTransactions.ofInbox(transactions, database);
  }

  @Bean
  SenderDatabases bowlineSenderDatabases(InboxProperties properties, BeanFactory beans) {
    return new SenderDatabases(properties.senders(), beans);
  }

  @Bean
  @ConditionalOnBean(ManagedTransactions.class)
  ListenerInboxFactory bowlineInboxes(
      DataSource database,
      ManagedTransactions transactions,
      BowlineTableCreator tables,
      DatabaseProperties routing,
      InboxProperties properties,
      SenderDatabases senders,
      Optional<RoutedDatabaseRegistry> several,
      BeanFactory beans) {
    // With several databases, the listeners' concurrency is derived from the size of the first
    // one's connection pool.
    DataSource pool =
        several.stream()
            .flatMap(served -> served.all().stream())
            .map(RoutedDatabase::pool)
            .findFirst()
            .orElse(database);
    JdbcListenerInboxFactory single =
        new JdbcListenerInboxFactory(
            database,
            routing,
            properties,
            senders,
            SpringTransactions.unwrap(transactions),
            new ListenerTransactionAttributeReader(beans),
            new InboxConnectionAllocator(ConnectionPool.find(database, pool, beans)),
            beans);
    return several.isEmpty()
        ? single
        : new DatabaseRoutingInboxFactory(
            single, several.get(), beans.getBean(BowlineDatabases.class).inboxRouting);
  }

  @Bean
  TestContextStoreReservation bowlineTestStores(
      DataSource database, Optional<BrokerAccessHolder> access) {
    return new TestContextStoreReservation(
        access.filter(BrokerAccessHolder::isInMemory).isPresent(),
        () -> SpringTransactionConnections.readJdbcUrl(database));
  }

  /**
   * The retry store, in transactions of its own. Lazy, so that a service that does not use it can
   * have a routing data source.
   *
   * @param tables makes Spring create the tables first
   */
  @Bean
  @Lazy
  @ConditionalOnMissingBean
  RetryStore bowlineRetryStore(
      DataSource database,
      BowlineTableCreator tables,
      DatabaseProperties routing,
      ApplicationContext context) {
    routing.requireSingleDatabase(
        database,
        "The retry store",
        "its own thread chooses no target. Declare a bean JdbcRetryStore.in(pool) on a database"
            + " that belongs to no tenant, since it holds the messages of all");
    return TestContextStoreIsolation.replaceIfOfOtherBroker(
        JdbcRetryStore.in(CallerTransactionGuard.unwrapSpringProxy(database)), context);
  }

  /**
   * The sent log.
   *
   * @param tables makes Spring create the tables first
   */
  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnProperty("bowline.producer.sent-log")
  SentLog bowlineSentLog(
      DataSource database, BowlineTableCreator tables, DatabaseProperties routing) {
    routing.requireSingleDatabase(
        database,
        "The sent log",
        "its own thread chooses no target. Declare a bean JdbcSentLog.in(pool) on a database that"
            + " belongs to no tenant");
    return JdbcSentLog.in(CallerTransactionGuard.unwrapSpringProxy(database));
  }

  /**
   * The stores that listeners turn on by properties.
   *
   * @param tables makes Spring create the tables first
   */
  @Bean
  ListenerStoreProvider bowlineListenerStores(
      DataSource database,
      BowlineTableCreator tables,
      DatabaseProperties routing,
      ObjectProvider<GapStore> gapStores,
      ObjectProvider<AttemptStore> attemptStores) {
    return routing.mayLeadToSeveralDatabases(database)
        ? new BeanListenerStoreProvider(gapStores, attemptStores)
        : new JdbcListenerStoreProvider(database);
  }

  /**
   * Creates the tables before the application's beans, which may publish events while they start.
   * On MariaDB and MySQL, a transaction cannot use a table that is newer than its first read. This
   * is not done on other databases, where a bean may first create the schema.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(BeanFactoryInitializer.class)
  @ConditionalOnProperty(name = "bowline.create-tables", havingValue = "always")
  @ConditionalOnMissingBean(BowlineDatabases.class)
  static class EarlyTables {
    private static final String FLYWAY_CLASS = "org.flywaydb.core.Flyway";

    @Bean
    BeanFactoryInitializer<ListableBeanFactory> bowlineEarlyTables(ApplicationContext context) {
      String address = context.getEnvironment().resolvePlaceholders("${spring.datasource.url:}");

      return beans -> {
        if ((address.contains(":mysql:") || address.contains(":mariadb:"))
            && !mightFlywayRunLater(context)) {
          beans.getBean(BowlineTableCreator.class);
        }
      };
    }

    /** A later run of Flyway could drop the tables, or refuse a schema that has no history. */
    private static boolean mightFlywayRunLater(ApplicationContext context) {
      if (!ClassUtils.isPresent(FLYWAY_CLASS, context.getClassLoader())) {
        return false;
      }
      Class<?> flyway = ClassUtils.resolveClassName(FLYWAY_CLASS, context.getClassLoader());
      return context.getBeanNamesForType(flyway, true, false).length == 0
          || !context.getBean(MigratedSchema.class).hasTables();
    }

    @Bean
    @Lazy
    @DependsOnDatabaseInitialization
    MigratedSchema bowlineMigratedSchema(DataSource database) {
      return new MigratedSchema(database);
    }

    /** The schema of MariaDB or MySQL after the migrations that Spring Boot runs. */
    record MigratedSchema(DataSource database) {
      boolean hasTables() {
        return !new JdbcTemplate(database).queryForList("show tables").isEmpty();
      }
    }
  }

  /** The beans of a service that sets {@code bowline.outbox.name}. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty("bowline.outbox.name")
  @Import(RelayConfiguration.class)
  static class OutboxConfiguration {

    /**
     * Creates the outboxes. Lazy, since the application may declare its own.
     *
     * @param tables makes Spring create the tables first
     */
    @Bean
    @Lazy
    JdbcOutboxFactory bowlineOutboxFactory(
        DataSource database,
        BowlineTableCreator tables,
        TestContextOutboxIsolation names,
        Optional<BowlineDatabases> several,
        BowlineProperties settings,
        Environment environment,
        BeanFactory beans) {
      String name =
          names.reserveUniqueOutboxName(
              settings,
              () -> SpringTransactionConnections.readJdbcUrl(database),
              configured ->
                  poolsOf(database, several).map(pool -> JdbcOutbox.in(pool, configured)));
      return new JdbcOutboxFactory(
          database, name, settings.source(environment), settings.outbox(), beans);
    }

    @Bean
    @ConditionalOnMissingBean({JdbcOutbox.class, BowlineDatabases.class})
    @Conditional(OnOutboxNotReplaced.class)
    JdbcOutbox bowlineOutbox(
        JdbcOutboxFactory factory,
        RequiredTablesCheck required,
        PlatformTransactionManager transactions,
        DatabaseProperties routing) {
      JdbcOutbox outbox = factory.createOutbox(factory.database(), factory.source(), transactions);
      requireOneDatabase(routing, factory.database(), outbox);
      required.add(factory.requiredTables());
      return outbox;
    }

    /**
     * An outbox that the application declares may have another broker, or no relay. The store is
     * not injected, since a bean that depends on it counts as one that may start its relay.
     */
    @Bean
    @ConditionalOnBean(name = "bowlineOutbox")
    SendsThroughOutbox bowlineSendsThroughOutbox(BeanFactory beans, DataSource database) {
      return new SendsThroughOutbox(beans.getBean("bowlineOutbox", JdbcOutbox.class), database);
    }

    @Bean
    @ConditionalOnMissingBean({TransactionalOutbox.class, BowlineDatabases.class})
    @ConditionalOnBean(JdbcOutbox.class)
    TransactionalOutbox bowlineTransactionalOutbox(
        JdbcOutbox outbox,
        DataSource database,
        DatabaseProperties routing,
        ObjectProvider<PlatformTransactionManager> managers,
        ObjectProvider<ValueMessageConverter> values) {
      requireOneDatabase(routing, database, outbox);
      return new TransactionalOutbox(
          new JdbcOutboxWriter(outbox.name(), _ -> outbox, database, managers.getIfUnique()),
          values.getIfAvailable(TransactionalOutbox::textAndBytesConverter));
    }

    /**
     * Warns if no transaction manager includes the data source. That is no error, since a service
     * may only relay, or append with its own connections.
     */
    @Bean
    SmartInitializingSingleton bowlineOutboxTransactions(
        DataSource database, ObjectProvider<PlatformTransactionManager> managers) {
      return () -> {
        if (managers.stream()
            .allMatch(one ->
                PlatformTransactionRunner.ofOutbox(one, database)
                    .probeIfManagerExcludesDatabase())) {
          log.warn(
              "TransactionalOutbox cannot append, since the transactions of no transaction manager"
                  + " include the DataSource. Declare a JdbcTransactionManager for it; with JTA,"
                  + " use a DataSource that enlists its connections");
        }
      };
    }

    private static Stream<? extends DataSource> poolsOf(
        DataSource database, Optional<BowlineDatabases> several) {
      return several.isEmpty()
          ? Stream.of(database)
          : several.get().poolsByName.get().values().stream();
    }

    private static void requireOneDatabase(
        DatabaseProperties databaseProperties, DataSource database, JdbcOutbox outbox) {
      databaseProperties.requireSingleDatabase(
          database,
          "Outbox " + outbox.name(),
          "its relay would read only one of the targets. Name the databases in a bean of type"
              + " BowlineDatabases");
    }
  }
}
