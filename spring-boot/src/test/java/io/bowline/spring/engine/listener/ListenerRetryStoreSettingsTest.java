// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineEndpoint;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BowlineTester;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.spring.database.DatabaseWiringTest;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners whose keys wait in a retry store. */
final class ListenerRetryStoreSettingsTest {
  private static final String ALL = "bowline.listener.retry-store.";
  private static final String OWN = "bowline.listeners.billing.retry-store.";
  private static final String HOURLY = "bowline.listener.retry.backoff=1h";

  static class Orders extends Billing.Noting {
    volatile boolean down = true;

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String body) {
      if (down && body.equals("first")) {
        throw new IllegalStateException("the partner is down");
      }
      seen().add(body);
    }
  }

  private static Billing billing(String... properties) {
    return new Billing(Orders.class, InMemoryRetryStore.class).with(properties);
  }

  private static StoredKeys orders(ApplicationContext context) {
    return context.getBean(RetryStore.class).keys(Billing.TOPIC, Billing.GROUP);
  }

  private static ReliableConsumer consumer(ApplicationContext context) {
    return context.getBean(ListenerRegistry.class).consumers(Billing.GROUP).getFirst();
  }

  /** Properties that are separated by blanks, with short prefixes. */
  private static String[] properties(String text) {
    return expanded(text).split(" +");
  }

  private static String expanded(String text) {
    return text.replace("ALL.", ALL).replace("OWN.", OWN);
  }

  @ParameterizedTest
  @CsvSource({
    "ALL.after=5s",
    "ALL.mode=drain OWN.after=5s",
    "ALL.after=2h OWN.after=5s",
    "ALL.after=5s OWN.mode=on"
  })
  void aKeyWithALongBackoffWaitsInTheStoreOfTheApplication(String properties) {
    Billing billing = billing(HOURLY).with(properties(properties));
    billing.run(context -> {
      assertEquals(List.of(), billing.handle(Billing.order("first"), Billing.order("second")));
      assertEquals(2, orders(context).summary().messages());
      context.getBean(Orders.class).down = false;
      assertTrue(orders(context).retry("anna"));
      Patience.until("both are handled", () -> billing.seen().size() == 2);
      assertEquals(List.of("first", "second"), billing.seen());
    });
  }

  @Test
  void aListenerThatDrainsReadsTheStoreAndStoresNoKey() {
    Billing billing =
        billing("bowline.listener.retry.backoff=1ms", ALL + "after=0s", OWN + "mode=drain");
    billing.run(context -> {
      billing.handle(Billing.order("first"));
      assertEquals(1, billing.deadLetters().size(), "it was acknowledged by its dead letter");
      assertFalse(context.getBean(RetryStore.class).groups(Billing.TOPIC).isEmpty());
    });
  }

  @Test
  void aListenerThatIsExemptNeedsNoStore() {
    Billing billing = new Billing(Orders.class).with(ALL + "after=5s", OWN + "mode=off");
    billing.run(_ -> assertEquals(List.of("one"), billing.handle(Billing.order("one"))));
  }

  @ParameterizedTest
  @CsvSource({"ALL.max-keys=1", "ALL.max-messages=5 OWN.max-messages=1"})
  void theLimitsApply(String properties) {
    Billing billing = billing(HOURLY, OWN + "after=5s").with(properties(properties));
    billing.run(context -> {
      billing.handle(Billing.order("first"));
      Patience.until(
          "the store is full",
          () -> consumer(context).health().reasons().toString().contains("store is full"));
    });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ALL.after=-1s | ALL.after is negative",
        "OWN.after=5s OWN.max-keys=0 | OWN.max-keys must be at least 1",
        "ALL.after=5s ALL.max-messages=-1 | ALL.max-messages must be at least 1",
        "ALL.after=5s ALL.mode=drain | ALL.after contradicts ALL.mode=drain",
        "OWN.after=5s OWN.mode=off | OWN.after contradicts OWN.mode=off",
        "OWN.mode=on | set OWN.after",
        "ALL.max-keys=5 | ALL.max-keys would be ignored",
        "ALL.after=5s OWN.mode=off OWN.max-messages=5 | OWN.max-messages would be ignored",
        "ALL.after=30s | ALL.after has no effect on listener billing",
        "ALL.afer=5s | ALL.afer"
      })
  void aSettingThatIsWrongOrHasNoEffectEndsTheStart(String properties, String reason) {
    billing(properties(properties)).isRefused(expanded(reason));
  }

  static class Hourly implements ConsumerCustomizer {
    @Override
    public void customize(ConsumerBuilder consumer, BowlineListener listener) {
      consumer.retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)));
    }
  }

  @Test
  void aCustomizerCanSupplyTheLongBackoff() {
    Billing billing =
        new Billing(Orders.class, InMemoryRetryStore.class, Hourly.class).with(ALL + "after=1m");
    billing.run(context -> {
      billing.handle(Billing.order("first"));
      assertEquals(1, orders(context).summary().messages());
    });
  }

  @Test
  void withoutADatabaseOrABeanTheStartEnds() {
    new Billing(Orders.class)
        .with(OWN + "mode=drain", "bowline.listener.auto-startup=false")
        .isRefused(OWN + "mode gives Orders.on a retry store, which needs");
  }

  static class Deductions {
    private final Shop.Trades trades;

    Deductions(Shop.Trades trades) {
      this.trades = trades;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = "dead", inbox = true)
    void deduct(String trade) {
      trades.store(trade);
      if (trade.equals("bad")) {
        throw new Unprocessable("no such trade");
      }
      if (trade.equals("late")) {
        throw new IllegalStateException("the partner is down");
      }
    }
  }

  private static Shop shop() {
    return new Shop(false)
        .property("bowline.topics[0].dead-letters", "dead")
        .property("bowline.listener.retry.backoff", "1h")
        .property("bowline.listener.park-key", "true")
        .property(ALL + "after", "5s");
  }

  private static StoredKeys send(ApplicationContext context, String... trades) {
    for (String trade : trades) {
      context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", trade).join();
    }
    return context.getBean(RetryStore.class).keys(Shop.TOPIC, "beans");
  }

  @Configuration(proxyBeanMethods = false)
  static class TransactionAware {
    @Bean
    DataSource database() {
      return new TransactionAwareDataSourceProxy(
          new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
    }
  }

  @Test
  void theStoreInTheDataSourceJoinsNoTransactionOfTheApplication() {
    shop()
        .with(Deductions.class)
        .with(TransactionAware.class)
        .with(BowlineTester.class)
        .run(context -> {
          BowlineTester tester = context.getBean(BowlineTester.class);
          Shop.Trades trades = context.getBean(Shop.Trades.class);
          StoredKeys keys = send(context, "bad", "second");
          tester.awaitIdle(Patience.limit());
          assertEquals(2, keys.find("anna").orElseThrow().messages());
          assertEquals(0, trades.count());

          String id = keys.parked(1).getFirst().messageId();
          new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
              .executeWithoutResult(status -> {
                trades.store("rolled back");
                assertTrue(keys.edit("anna", id, "first".getBytes(UTF_8)));
                status.setRollbackOnly();
              });
          tester.awaitIdle(Patience.limit());
          assertEquals(
              List.of("first", "second"),
              context
                  .getBean(JdbcTemplate.class)
                  .queryForList("select id from trade order by id", String.class));
        });
  }

  @Test
  void theTesterNamesAKeyThatWaitsInTheStore() {
    Shop shop = shop().with(Deductions.class).with(BowlineTester.class);
    shop.run(context -> {
      StoredKeys keys = send(context, "late");
      Patience.until("it is stored", () -> keys.find("anna").isPresent());
      BowlineTester tester = context.getBean(BowlineTester.class);
      String said =
          assertThrows(AssertionError.class, () -> tester.awaitIdle(Duration.ZERO)).toString();
      assertTrue(said.contains("1 messages of key anna wait in the retry store"), said);
      assertTrue(said.contains("the partner is down"), said);
    });
  }

  /** Notes the threads that take a connection. */
  static class Watched extends DriverManagerDataSource {
    final Set<Thread> users = ConcurrentHashMap.newKeySet();

    Watched() {
      super("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Override
    public Connection getConnection() throws SQLException {
      users.add(Thread.currentThread());
      return super.getConnection();
    }
  }

  @Test
  void theEndpointShowsTheLastCountAndAsksNoDatabase() {
    shop()
        .with(Deductions.class)
        .with(Watched.class)
        .run(context -> {
          BowlineEndpoint endpoint = context.getBean(BowlineEndpoint.class);
          send(context, "bad");
          Set<Thread> users = context.getBean(Watched.class).users;
          assertTrue(users.remove(Thread.currentThread()), "it created the tables");
          String count = "retryStore={keys=1, parked=1, messages=1, oldest=PT";
          Patience.until(
              "it is counted", () -> endpoint.read().toString().contains(count), endpoint::read);
          assertFalse(users.contains(Thread.currentThread()));
        });
  }

  @Test
  void aBeanReplacesTheStoreInTheDataSource() {
    shop()
        .with(Deductions.class)
        .with(InMemoryRetryStore.class)
        .run(context ->
            assertEquals(InMemoryRetryStore.class, context.getBean(RetryStore.class).getClass()));
  }

  static class Plain {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = "dead")
    void deduct(String trade) {}
  }

  @Test
  void aMissingTableEndsTheStartAndNamesItsScript() {
    isRefused(
        shop()
            .with(Plain.class)
            .property("bowline.outbox.name", "false")
            .property("bowline.create-tables", "never"),
        "-h2.sql");
  }

  @Test
  void aRoutingDataSourceEndsTheStart() {
    isRefused(
        shop()
            .with(Plain.class)
            .with(DatabaseWiringTest.Tenants.class)
            .property("bowline.outbox.name", "false"),
        "The retry store cannot use a routing data source");
  }

  @Configuration(proxyBeanMethods = false)
  static class Guards {
    @Bean
    JdbcVersionGuard guard(DataSource database, BowlineTableCreator tables) {
      return JdbcVersionGuard.in(database, "beans").open();
    }
  }

  static class Guarded extends Plain {
    Guarded(JdbcVersionGuard guard) {}
  }

  @Test
  void aListenerWithAVersionGuardEndsTheStart() {
    isRefused(shop().with(Guards.class).with(Guarded.class), "its bean has a version guard");
  }

  private static void isRefused(Shop shop, String reason) {
    AssertionError failure = assertThrows(AssertionError.class, () -> shop.run(_ -> {}));
    StringBuilder said = new StringBuilder();
    for (Throwable one = failure; one != null; one = one.getCause()) {
      said.append(one.getMessage()).append('\n');
    }
    assertTrue(said.indexOf(reason) >= 0, said::toString);
  }
}
