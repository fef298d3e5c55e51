// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The database of a service: its migrations, and data sources that lead to several. */
public final class DatabaseWiringTest {
  private static final Message MESSAGE = Message.to(Shop.TOPIC).key("user-7").text("100");

  private final Shop shop = new Shop(false);

  /** Boot orders it as it does Flyway and Liquibase. */
  static final class Migration extends DataSourceScriptDatabaseInitializer {
    List<String> found = List.of("it has not run");

    Migration(DataSource database) {
      super(database, new DatabaseInitializationSettings());
    }

    @Override
    public boolean initializeDatabase() {
      found =
          new JdbcTemplate(getDataSource())
              .queryForList("show tables").stream().map(Object::toString).toList();
      return true;
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class OutboxFirst {
    @Bean
    static BeanFactoryPostProcessor outboxFirst() {
      return beans -> beans.getBeanDefinition("trades").setDependsOn("bowlineOutbox");
    }

    @Bean
    Migration migration(DataSource database) {
      return new Migration(database);
    }
  }

  @Test
  void tablesAreCreatedAfterTheMigrations() {
    shop.with(OutboxFirst.class)
        .run(context -> assertEquals(List.of(), context.getBean(Migration.class).found));
  }

  @Configuration(proxyBeanMethods = false)
  public static class Tenants {
    final DataSource north = database();
    volatile @Nullable String tenant;

    private static DataSource database() {
      return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Bean
    DataSource routing(Environment environment) {
      AbstractRoutingDataSource routing =
          new AbstractRoutingDataSource() {
            @Override
            protected @Nullable Object determineCurrentLookupKey() {
              return tenant;
            }
          };
      routing.setTargetDataSources(Map.of("north", north));
      routing.setDefaultTargetDataSource(database());
      routing.afterPropertiesSet();
      return switch (environment.getProperty("proxy", "none")) {
        case "lazy" -> new LazyConnectionDataSourceProxy(routing);
        case "two" ->
            new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(routing));
        case "aop" -> (DataSource) new ProxyFactory(routing).getProxy();
        default -> routing;
      };
    }
  }

  static class WithInbox {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void deduct(String beans) {}
  }

  private void assertRefused(String reason) {
    AssertionError refused = assertThrows(AssertionError.class, () -> shop.run(_ -> {}));
    String said = NestedExceptionUtils.getMostSpecificCause(refused).toString();
    assertTrue(said.contains("routing data source") && said.contains(reason), said);
  }

  private void appendAndAwait(ApplicationContext context, TransactionalOutbox outbox) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(_ -> outbox.append(MESSAGE));
    Patience.until("it is sent", () -> shop.broker.stored(Shop.TOPIC).size() == 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "lazy", "two", "aop"})
  void anOutboxOnARoutingDataSourceEndsTheStart(String proxy) {
    shop.with(Tenants.class).property("proxy", proxy);
    assertRefused("BowlineDatabases");
  }

  @Test
  void anInboxOnARoutingDataSourceEndsTheStart() {
    shop.with(Tenants.class).with(WithInbox.class).property("bowline.outbox.name", "false");
    assertRefused("BowlineDatabases");
  }

  @Test
  void aDataSourceMayRouteToReplicas() {
    shop.with(Tenants.class)
        .with(WithInbox.class)
        .property("bowline.database.routes-to-replicas", "true")
        .run(context -> appendAndAwait(context, context.getBean(TransactionalOutbox.class)));
  }

  @Test
  void aRelayOfItsOwnSendsTheMessagesOfATenant() {
    shop.with(Tenants.class)
        .property("bowline.outbox.name", "false")
        .run(context -> {
          Tenants tenants = context.getBean(Tenants.class);
          DataSource routing = context.getBean(DataSource.class);
          JdbcSchema.of(tenants.north).create();
          JdbcOutbox north = JdbcOutbox.in(tenants.north, "trades");
          try (OutboxRelay relay =
              OutboxRelay.of(north, context.getBean(Bowline.class).producer("shop")).start()) {
            tenants.tenant = "north";
            appendAndAwait(
                context, new TransactionalOutbox(JdbcOutbox.in(routing, "trades"), routing));
            assertTrue(relay.close(Patience.limit()));
          }
        });
  }
}
