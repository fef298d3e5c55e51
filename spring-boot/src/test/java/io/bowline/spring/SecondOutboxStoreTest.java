// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** A service has the starter's outbox, and further beans of type {@link OutboxStore}. */
final class SecondOutboxStoreTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();
  private final Shop shop = new Shop(false);

  @BowlineEvent(topic = Shop.TOPIC, type = "placed")
  record Placed(int number) {}

  static class AsPrimary {
    @Bean
    @Primary
    InMemoryOutboxStore legacy() {
      return new InMemoryOutboxStore("legacy");
    }
  }

  static class NamedOutbox {
    @Bean
    InMemoryOutboxStore outbox() {
      return new InMemoryOutboxStore("legacy");
    }
  }

  static class BesideOwnJdbcOutbox extends AsPrimary {
    @Bean
    JdbcOutbox own(DataSource database) {
      return JdbcOutbox.in(database, "own");
    }
  }

  static class WithOwnRelay extends AsPrimary {
    @Bean
    OutboxRelay relay(JdbcOutbox ofStarter, Bowline broker) {
      return OutboxRelay.of(ofStarter, broker.producer("own")).start();
    }
  }

  static class AsAdvised {
    @Bean(defaultCandidate = false)
    InMemoryOutboxStore legacy() {
      return new InMemoryOutboxStore("legacy");
    }

    @Bean
    OutboxRelay relay(ApplicationContext context, Bowline broker) {
      return OutboxRelay.of(context.getBean("legacy", OutboxStore.class), broker.producer("own"))
          .start();
    }
  }

  static class Wrapper {
    @Bean
    @Primary
    OutboxStore wrapper(JdbcOutbox ofStarter) {
      return (OutboxStore) new ProxyFactory(ofStarter).getProxy();
    }
  }

  static class WithSameName {
    @Bean
    @Primary
    InMemoryOutboxStore legacy() {
      return new InMemoryOutboxStore("trades");
    }
  }

  static class BesideAUserOfTheStore extends AsPrimary {
    @Bean
    String mayStartARelay(JdbcOutbox ofStarter) {
      return ofStarter.name();
    }
  }

  static class Replacing {
    @Bean
    OutboxStore legacy() {
      return new InMemoryOutboxStore("legacy");
    }
  }

  static class TwoTransactionalOutboxes {
    @Bean
    TransactionalOutbox north(JdbcOutbox store, DataSource database) {
      return new TransactionalOutbox(store, database);
    }

    @Bean
    TransactionalOutbox south(JdbcOutbox store, DataSource database) {
      return new TransactionalOutbox(store, database);
    }
  }

  static class LazyInitialization {
    @Bean
    static LazyInitializationBeanFactoryPostProcessor lazy() {
      return new LazyInitializationBeanFactoryPostProcessor();
    }
  }

  /** Leads to a database with Bowline's tables, but the starter refuses an outbox behind it. */
  static class RoutingDatabase {
    @Bean
    DataSource dataSource(@Value("${spring.datasource.url}") String url) {
      AbstractRoutingDataSource routing =
          new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
              return "north";
            }
          };
      routing.setTargetDataSources(
          Map.of(
              "north",
              new DriverManagerDataSource(url),
              "south",
              new DriverManagerDataSource("jdbc:h2:mem:")));
      return routing;
    }
  }

  /** Is away while the starter looks for its tables. */
  static class AbsentDatabase {
    @Bean
    DataSource dataSource(@Value("${spring.datasource.url}") String url) {
      return new DriverManagerDataSource(url) {
        @Override
        public Connection getConnection() throws SQLException {
          if (Thread.currentThread().getName().startsWith("bowline-table-check")) {
            throw new SQLException("The database is away", "08001");
          }
          return super.getConnection();
        }
      };
    }
  }

  private static void publishEvent(ApplicationContext context) {
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(_ -> context.publishEvent(new Placed(1)));
  }

  private void awaitRowsOfBothStores(ApplicationContext context) {
    publishEvent(context);
    context
        .getBeansOfType(InMemoryOutboxStore.class)
        .values()
        .forEach(legacy -> legacy.append(List.of(Message.to(Shop.TOPIC).id("old"))));
    Patience.until("both are sent", () -> shop.broker.stored(Shop.TOPIC).size() == 2);
  }

  private static Set<String> relaysOf(ApplicationContext context) {
    return context.getBean(MessagingComponents.class).relaysByName().keySet();
  }

  private List<String> warnings() {
    return log.warnings().stream().filter(line -> line.contains("reads another bean")).toList();
  }

  private List<String> warningsOfLazyStore() {
    return log.warnings().stream().filter(line -> line.contains("no relay of its own")).toList();
  }

  @ParameterizedTest
  @ValueSource(classes = {AsPrimary.class, NamedOutbox.class, BesideOwnJdbcOutbox.class})
  void eachOfTwoUnrelatedStoresGetsARelay(Class<?> beans) {
    shop.with(beans)
        .run(context -> {
          awaitRowsOfBothStores(context);
          assertEquals(Set.of("outbox", "outbox of TransactionalOutbox"), relaysOf(context));
          context.stop();
          assertThat(context.getBean(MessagingComponents.class).relaysByName().values())
              .allMatch(relay -> relay.relayHealth().isEmpty());
          context.start();
          publishEvent(context);
          Patience.until("it is sent", () -> shop.broker.stored(Shop.TOPIC).size() >= 3);
        });
    assertEquals(3, shop.broker.stored(Shop.TOPIC).size());
    assertEquals(List.of(), warnings());
  }

  @Test
  void aLazyStoreOfTheStarterGetsARelay() {
    shop.with(AsPrimary.class).with(LazyInitialization.class).run(this::awaitRowsOfBothStores);
  }

  @Test
  void aLazyServiceThatUsesOnlyItsOwnStoreIsReadyWithoutTables() {
    shop.with(AsPrimary.class)
        .with(LazyInitialization.class)
        .with(ApplicationAvailabilityBean.class)
        .property("bowline.create-tables", "never")
        .run(context -> {
          AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
          assertEquals(
              ReadinessState.ACCEPTING_TRAFFIC,
              context.getBean(ApplicationAvailabilityBean.class).getReadinessState());
          assertEquals(Set.of("outbox"), relaysOf(context));
        });
    assertEquals(List.of(), warningsOfLazyStore());
  }

  @ParameterizedTest
  @ValueSource(classes = {RoutingDatabase.class, AbsentDatabase.class})
  void anUnusedLazyStoreThatCannotBeCheckedIsLeftAlone(Class<?> database) {
    shop.with(AsPrimary.class)
        .with(LazyInitialization.class)
        .with(database)
        .run(context -> assertEquals(Set.of("outbox"), relaysOf(context)));
    assertEquals(List.of(), warningsOfLazyStore());
  }

  @Test
  void aLazyStoreThatCouldNotBeCheckedIsLoggedWhenItIsUsed() {
    shop.with(AsPrimary.class)
        .with(LazyInitialization.class)
        .with(AbsentDatabase.class)
        .run(SecondOutboxStoreTest::publishEvent);
    assertThat(warningsOfLazyStore()).singleElement().asString().contains("did not say");
  }

  @Test
  void aLazyStoreWhoseTableCameAfterTheStartIsLoggedWhenItIsUsed() {
    shop.with(AsPrimary.class)
        .with(LazyInitialization.class)
        .property("bowline.create-tables", "never")
        .run(context -> {
          JdbcSchema.of(context.getBean(DataSource.class)).create();
          publishEvent(context);
          publishEvent(context);
        });
    assertThat(warningsOfLazyStore()).singleElement().asString().contains("table was missing");
  }

  @ParameterizedTest
  @ValueSource(classes = {WithOwnRelay.class, AsAdvised.class})
  void aStoreWithARelayOfTheApplicationGetsNoOther(Class<?> beans) {
    shop.with(beans)
        .run(context -> {
          awaitRowsOfBothStores(context);
          assertEquals(Set.of("outbox"), relaysOf(context));
        });
    assertEquals(List.of(), warnings());
  }

  @Test
  void noRelayBypassesAWrapper() {
    shop.with(Wrapper.class).run(context -> assertEquals(Set.of("outbox"), relaysOf(context)));
    assertEquals(List.of(), warnings());
  }

  @ParameterizedTest
  @ValueSource(classes = {WithSameName.class, BesideAUserOfTheStore.class})
  void aStoreThatMayHaveARelayIsOnlyLogged(Class<?> beans) {
    shop.with(beans).run(context -> assertEquals(Set.of("outbox"), relaysOf(context)));
    assertThat(warnings())
        .singleElement()
        .asString()
        .contains("outbox trades (bean bowlineOutbox)");
  }

  @Test
  void anInstanceWithoutARelayLogsNothing() {
    shop.with(WithSameName.class).property("bowline.outbox.relay.enabled", "false").run(_ -> {});
    assertEquals(List.of(), warnings());
  }

  private static void assertEventIsRefused(ApplicationContext context, String cause) {
    assertThat(assertThrows(IllegalStateException.class, () -> publishEvent(context)))
        .hasMessageContaining(cause);
  }

  @Test
  void aRefusedEventNamesTheStoreThatReplacesTheOutbox() {
    shop.with(Replacing.class)
        .run(context -> assertEventIsRefused(context, "[legacy] of type OutboxStore replace"));
  }

  @Test
  void aRefusedEventNamesTheOutboxesOfWhichNoneIsPrimary() {
    shop.with(TwoTransactionalOutboxes.class)
        .run(context -> assertEventIsRefused(context, "[north, south] as primary"));
  }

  @Test
  void aRefusedEventSaysWhetherTheNameIsMissingOrCameTooLate() {
    shop.property("bowline.outbox.name", "false")
        .run(context -> {
          assertEventIsRefused(context, "Set bowline.outbox.name");
          context
              .getEnvironment()
              .getPropertySources()
              .addFirst(new MapPropertySource("late", Map.of("bowline.outbox.name", "trades")));
          assertEventIsRefused(context, "With Spring AOT");
        });
  }
}
