// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.BowlineEvent;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

/** Declared events reach the outbox in the transaction that appends or publishes them. */
final class PublishedEventsTest {
  @BowlineEvent(topic = Shop.TOPIC, key = "user", type = "beans.deducted")
  record Deducted(@Nullable String user, int beans) {}

  private static void inTransaction(ApplicationContext context, Consumer<TransactionStatus> work) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(work);
  }

  private static List<Deducted> sent(ApplicationContext context) {
    return context.getBean(BowlineTester.class).sent(Shop.TOPIC, Deducted.class);
  }

  /** As a service has it that wants its own event listeners on other threads. */
  static class AsynchronousEvents {
    @Bean
    static SimpleApplicationEventMulticaster applicationEventMulticaster() {
      SimpleApplicationEventMulticaster events = new SimpleApplicationEventMulticaster();
      events.setTaskExecutor(task -> new Thread(task).start());
      return events;
    }
  }

  @ParameterizedTest(name = "JPA: {0}")
  @ValueSource(booleans = {false, true})
  void anEventIsSentOnceIfAndOnlyIfItsTransactionCommits(boolean jpa) {
    Shop shop = new Shop(jpa).with(BowlineTester.class);
    shop.run(
        context -> {
          inTransaction(
              context,
              status -> {
                context.publishEvent(new Deducted("anna", 1));
                status.setRollbackOnly();
              });
          inTransaction(
              context,
              status -> {
                context.publishEvent(new Deducted("anna", 2));
                context.publishEvent("an event without the annotation");
                context.getBean(TransactionalOutbox.class).append(new Deducted("anna", 3));
              });
          assertEquals(List.of(new Deducted("anna", 2), new Deducted("anna", 3)), sent(context));
          assertEquals(
              List.of("anna", "anna"),
              shop.broker.stored(Shop.TOPIC).stream().map(message -> message.key()).toList());
        });
  }

  @Test
  void anEventWithoutATransactionOrAKeyFailsItsPublisher() {
    new Shop(false)
        .with(AsynchronousEvents.class)
        .run(
            context -> {
              Exception outside =
                  assertThrows(
                      IllegalStateException.class,
                      () -> context.publishEvent(new Deducted("anna", 1)));
              assertTrue(
                  outside.toString().matches(".*Deducted.*there is no transaction.*"),
                  outside::toString);
              Shop.Trades trades = context.getBean(Shop.Trades.class);
              assertThrows(
                  RuntimeException.class,
                  () ->
                      inTransaction(
                          context,
                          status -> {
                            trades.store("1");
                            assertThrows(
                                IllegalArgumentException.class,
                                () -> context.publishEvent(new Deducted(null, 1)));
                          }));
              assertEquals(0, trades.count());
            });
  }

  @Test
  void anEventOfAChildContextIsSentOnce() {
    Deducted event = new Deducted("anna", 1);
    new Shop(false)
        .with(BowlineTester.class)
        .run(
            parent -> {
              new ApplicationContextRunner()
                  .withParent(parent)
                  .withConfiguration(
                      AutoConfigurations.of(
                          BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
                  .run(child -> inTransaction(parent, status -> child.publishEvent(event)));
              assertEquals(List.of(event), sent(parent));
            });
  }
}
