// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.NameMatchTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttributeSource;

/** Listeners whose calls can hold all connections of a pool are reported, and no others. */
final class ConnectionPoolWarningTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  static class Billing {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional
    public void bill(String order) {}
  }

  @jakarta.transaction.Transactional
  static class JakartaBilling {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", id = "shop.billing")
    public void bill(String order) {}
  }

  static class WithInbox {
    @BowlineListener(topic = Shop.TOPIC, group = "stock", inbox = true)
    @Transactional
    public void reserve(String order) {}
  }

  static class WithoutTransaction {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    public void mail(String order) {}
  }

  @Transactional
  static class OptingOut {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    public void mail(String order) {}
  }

  static class Asynchronous {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional
    public CompletableFuture<Void> mail(String order) {
      return CompletableFuture.completedFuture(null);
    }
  }

  static class TwoTopics {
    @BowlineListener(
        topics = {Shop.TOPIC, "refunds"},
        group = "beans")
    @Transactional
    public void book(String order) {}
  }

  static class TwoMethods {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional
    public void book(String order) {}

    @BowlineListener(topic = "refunds", group = "beans")
    @Transactional
    public void refund(String order) {}
  }

  static class ByPattern {
    @BowlineListener(topicPattern = "eu[.].*", group = "beans")
    @Transactional
    public void book(String order) {}
  }

  static class WithPlaceholder {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional(timeoutString = "${billing.timeout:5}")
    public void bill(String order) {}
  }

  static class SecondAttributeSource {
    @Bean
    TransactionAttributeSource byName() {
      return new NameMatchTransactionAttributeSource();
    }
  }

  static class Reporting {
    @BowlineListener(topic = Shop.TOPIC, group = "reports")
    @Transactional("reports")
    public void report(String order) {}
  }

  static class Misnamed {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    @Transactional("missing")
    public void report(String order) {}
  }

  static class TwoPools {
    @Bean
    @Primary
    HikariDataSource mainPool() {
      return createPool(10);
    }

    @Bean
    HikariDataSource reportPool() {
      return createPool(20);
    }

    @Bean
    @Primary
    JdbcTransactionManager orders(DataSource pool) {
      return new JdbcTransactionManager(pool);
    }

    @Bean
    JdbcTransactionManager reports(@Qualifier("reportPool") DataSource pool) {
      return new JdbcTransactionManager(pool);
    }

    private static HikariDataSource createPool(int size) {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
      pool.setMaximumPoolSize(size);
      return pool;
    }
  }

  static class Customizing {
    @Bean
    ConsumerCustomizer fewCalls() {
      return (builder, _) -> builder.concurrency(4);
    }
  }

  private static Shop shop(boolean jpa, Class<?> listener) {
    return new Shop(jpa).with(listener).property("bowline.outbox.name", "false");
  }

  private List<String> warnings() {
    return log.warnings().stream().filter(line -> line.contains("connections at once")).toList();
  }

  private void assertWarnsOnce(Shop shop, String... texts) {
    shop.run(_ -> assertThat(warnings()).singleElement().asString().contains(texts));
  }

  private void assertStaysQuiet(Shop shop) {
    shop.run(_ -> assertThat(warnings()).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionalListenerIsReportedWithTheDefaults(boolean jpa) {
    assertWarnsOnce(
        shop(jpa, Billing.class),
        "can hold 16 connections",
        "has 10",
        "bowline.listeners.beans.concurrency=16");
  }

  @Test
  void aStoppedListenerCountsOnlyOnceItIsStartedAndWithItsConcurrencyThen() {
    shop(false, Billing.class)
        .property("bowline.listener.auto-startup", "false")
        .run(context -> {
          context.getBean(ListenerRegistry.class).setConcurrency("beans", 12);
          assertThat(warnings()).isEmpty();
          context.getBean(ListenerRegistry.class).start("beans");
          assertThat(warnings()).singleElement().asString().contains("can hold 12");
        });
  }

  @Test
  void oneFreeConnectionIsEnoughToPreventADeadlock() {
    String concurrency = "bowline.listeners.beans.concurrency";
    assertStaysQuiet(shop(false, Billing.class).property(concurrency, "9"));
    assertWarnsOnce(shop(false, Billing.class).property(concurrency, "10"), "can hold 10");
  }

  @Test
  void aSettingThatSeveralListenersShareIsNamedOnce() {
    assertWarnsOnce(
        shop(false, TwoMethods.class).property("bowline.topics[1].name", "refunds"),
        "can hold 32 connections",
        "[bowline.listeners.beans.concurrency=16]");
  }

  @Test
  void eachTopicOfAPatternCounts() {
    assertWarnsOnce(
        shop(false, ByPattern.class)
            .property("bowline.topics[1].name", "eu.orders")
            .property("bowline.topics[2].name", "eu.refunds")
            .property("spring.datasource.hikari.maximum-pool-size", "20"),
        "can hold 32 connections");
  }

  @Test
  void anAttributeThatTheCheckCannotReadDoesNotFailTheStart() {
    shop(false, WithPlaceholder.class)
        .with(SecondAttributeSource.class)
        .run(context -> assertThat(context.isRunning()).isTrue());
  }

  @Test
  void theAnnotationOfJakartaCountsAndAnIdWithDotsGetsBrackets() {
    assertWarnsOnce(
        shop(false, JakartaBilling.class), "bowline.listeners[shop.billing].concurrency=16");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        WithoutTransaction.class,
        OptingOut.class,
        Asynchronous.class,
        WithInbox.class,
        Misnamed.class
      })
  void otherListenersAreNotReported(Class<?> listener) {
    assertStaysQuiet(shop(false, listener));
  }

  @Test
  void theNamedPropertyEndsTheWarningUntilAnOperatorRaisesTheConcurrency() {
    shop(false, Billing.class)
        .property("bowline.listeners.beans.concurrency", "9")
        .run(context -> {
          assertThat(warnings()).isEmpty();
          context.getBean(ListenerRegistry.class).setConcurrency("beans", 10);
          context.getBean(ListenerRegistry.class).setConcurrency("beans", 10);
          assertThat(warnings()).singleElement().asString().contains("concurrency=10");
        });
  }

  @Test
  void listenersWithAndWithoutAnInboxCountTogether() {
    assertWarnsOnce(
        shop(false, Billing.class)
            .with(WithInbox.class)
            .property("bowline.listeners.beans.concurrency", "5"),
        "can hold 10 connections",
        "beans.concurrency=5",
        "stock.concurrency=5");
  }

  @Test
  void theDefaultConcurrencyCountsForEachTopic() {
    assertWarnsOnce(
        shop(false, TwoTopics.class).property("spring.datasource.hikari.maximum-pool-size", "20"),
        "can hold 32 connections");
  }

  @Test
  void aConcurrencyThatIsSetCountsForAllTopics() {
    assertStaysQuiet(shop(false, TwoTopics.class).property("bowline.listener.concurrency", "9"));
  }

  @Test
  void aListenerCountsOnlyForThePoolOfItsManager() {
    shop(false, Reporting.class)
        .with(WithInbox.class)
        .with(TwoPools.class)
        .run(context -> {
          assertThat(warnings()).isEmpty();
          context.getBean(ListenerRegistry.class).setConcurrency("reports", 20);
          assertThat(warnings())
              .singleElement()
              .asString()
              .contains("can hold 20 connections", "has 20")
              .doesNotContain("stock");
        });
  }

  @Test
  void theLowConcurrencyOfACustomizerIsNotReported() {
    assertStaysQuiet(shop(false, Billing.class).with(Customizing.class));
  }

  @Test
  void theConcurrencyOfACustomizerIsReportedIfThePoolIsSmaller() {
    assertWarnsOnce(
        shop(false, Billing.class)
            .with(Customizing.class)
            .property("spring.datasource.hikari.maximum-pool-size", "4"),
        "can hold 4 connections");
  }
}
