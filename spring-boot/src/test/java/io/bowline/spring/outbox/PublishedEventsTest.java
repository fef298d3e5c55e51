// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BowlineTester;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.ValueCodecs;
import io.bowline.twins.WrongEvents;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.event.TransactionalEventListener;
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
    shop.run(context -> {
      inTransaction(
          context,
          status -> {
            context.publishEvent(new Deducted("anna", 1));
            status.setRollbackOnly();
          });
      inTransaction(
          context,
          _ -> {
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
        .run(context -> {
          Exception outside =
              assertThrows(
                  IllegalStateException.class, () -> context.publishEvent(new Deducted("anna", 1)));
          assertTrue(
              outside.toString().matches(".*Deducted.*there is no transaction.*"),
              outside::toString);
          Shop.Trades trades = context.getBean(Shop.Trades.class);
          assertThrows(
              RuntimeException.class,
              () ->
                  inTransaction(
                      context,
                      _ -> {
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
        .run(parent -> {
          new ApplicationContextRunner()
              .withParent(parent)
              .withConfiguration(
                  AutoConfigurations.of(
                      BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
              .run(child -> inTransaction(parent, _ -> child.publishEvent(event)));
          assertEquals(List.of(event), sent(parent));
        });
  }

  sealed interface Undeclared {}

  @BowlineEvent(topic = Shop.TOPIC, type = "beans.granted")
  record Granted(int beans) implements Undeclared {}

  @BowlineEvent(topic = Shop.TOPIC, type = "beans.signal")
  enum Signal implements Undeclared {
    RESET
  }

  static class Receiving extends Billing.Noting {
    @BowlineListener(
        topics = {Shop.TOPIC, "legacy"},
        group = "beans")
    void on(Undeclared event) {
      seen().add(event);
    }
  }

  @Test
  void aReceivedObjectIsNotPublishedAgainByAnyThreadUnlessThatIsNoLoop() {
    new Shop(false)
        .with(Receiving.class)
        .with(BowlineTester.class)
        .run(context -> {
          BowlineSender sender = context.getBean(BowlineSender.class);
          BowlineTester tester = context.getBean(BowlineTester.class);
          sender.send(new Granted(1)).join();
          sender.send(Signal.RESET).join();
          sender.send("legacy", "anna", new Granted(2)).join();
          tester.clear();
          for (Object event : List.copyOf(context.getBean(Receiving.class).seen())) {
            if (event.equals(new Granted(1))) {
              assertFailsCommit(context, event);
            } else {
              inTransaction(context, _ -> context.publishEvent(event));
            }
          }
          inTransaction(context, _ -> context.publishEvent(new Granted(1)));
          assertEquals(3, tester.sent(Shop.TOPIC).size());
        });
  }

  private static void assertFailsCommit(ApplicationContext context, Object event) {
    Shop.Trades trades = context.getBean(Shop.Trades.class);
    assertThrows(
        DataAccessException.class,
        () ->
            inTransaction(
                context,
                _ -> {
                  trades.store("1");
                  assertThrows(RuntimeException.class, () -> context.publishEvent(event));
                }));
    assertEquals(0, trades.count());
  }

  @Test
  void aCaughtRefusalFailsTheCommitUnlessItsSavepointIsRolledBack() {
    new Shop(false)
        .run(context -> {
          assertFailsCommit(context, new WrongEvents.NoSuchKey());
          assertFailsCommit(context, new WrongEvents.WithSource());
          assertFailsCommit(context, new WrongEvents.Staged("no property"));
          Shop.Trades trades = context.getBean(Shop.Trades.class);
          inTransaction(
              context,
              status -> {
                trades.store("1");
                Object savepoint = status.createSavepoint();
                assertThrows(
                    RuntimeException.class,
                    () -> context.publishEvent(new WrongEvents.NoSuchKey()));
                status.rollbackToSavepoint(savepoint);
              });
          assertEquals(1, trades.count());
        });
    new Shop(false)
        .property("bowline.outbox.name", "false")
        .run(withoutOutbox -> assertFailsCommit(withoutOutbox, new Granted(1)));
  }

  static class AfterCommit {
    @TransactionalEventListener
    Granted on(String trigger) {
      return new Granted(trigger.length());
    }
  }

  @Test
  void anEventOfAListenerAfterTheCommitIsSent() {
    new Shop(false)
        .with(AfterCommit.class)
        .with(BowlineTester.class)
        .run(context -> {
          inTransaction(context, _ -> context.publishEvent("done"));
          assertEquals(
              List.of(new Granted(4)),
              context.getBean(BowlineTester.class).sent(Shop.TOPIC, Granted.class));
        });
  }

  @Test
  void anObjectThatIsBothAppendedAndPublishedIsStoredOnce() {
    List<Deducted> events =
        IntStream.range(0, 100).mapToObj(beans -> new Deducted("anna", beans)).toList();
    new Shop(false)
        .with(BowlineTester.class)
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          inTransaction(
              context,
              _ -> {
                events.subList(0, 30).forEach(outbox::append);
                outbox.append(outbox.message(events.get(30)).header("tenant", "north"));
                events.forEach(context::publishEvent);
                outbox.append(events.get(31));
                outbox.append(Shop.TOPIC, "anna", events.get(32));
                outbox.append(events.subList(33, 100).stream().map(outbox::message).toList());
              });
          assertEquals(events, sent(context));
        });
  }

  @Test
  void anEqualEventAndOneThatWasRolledBackAreStored() {
    Deducted event = new Deducted("anna", 1);
    new Shop(false)
        .with(BowlineTester.class)
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          inTransaction(
              context,
              status -> {
                Object savepoint = status.createSavepoint();
                outbox.append(event);
                status.rollbackToSavepoint(savepoint);
                context.publishEvent(event);
                outbox.append(new Deducted("anna", 1));
              });
          inTransaction(context, _ -> outbox.append(event));
          assertEquals(List.of(event, event, event), sent(context));
        });
  }

  @Test
  void aSecondMessageWithItsOwnIdOrHeadersFailsTheTransaction() {
    Deducted event = new Deducted("anna", 1);
    new Shop(false)
        .with(BowlineTester.class)
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          for (UnaryOperator<Message> change :
              List.<UnaryOperator<Message>>of(m -> m.id("own"), m -> m.header("a", "b"))) {
            Consumer<TransactionStatus> both =
                _ -> {
                  context.publishEvent(event);
                  Message second = change.apply(outbox.message(event));
                  assertThrows(IllegalStateException.class, () -> outbox.append(second));
                };
            assertThrows(DataAccessException.class, () -> inTransaction(context, both));
          }
          assertEquals(List.of(), sent(context));
        });
  }

  static class Announcer {
    private final TransactionalOutbox outbox;

    Announcer(TransactionalOutbox outbox) {
      this.outbox = outbox;
    }

    @TransactionalEventListener
    void on(Deducted event) {
      outbox.append(event);
    }
  }

  @Test
  void aListenerAfterTheCommitDoesNotStoreItsPublishedEventAgain() {
    Deducted event = new Deducted("anna", 1);
    new Shop(false)
        .with(Announcer.class)
        .with(BowlineTester.class)
        .run(context -> {
          inTransaction(context, _ -> context.publishEvent(event));
          assertEquals(List.of(event), sent(context));
        });
  }

  static class StagedOrders extends Billing.Noting {
    @BowlineListener(group = "billing")
    void on(WrongEvents.Staged event, Received message) {
      seen().add(event.text() + " " + message.topic());
    }
  }

  static class OwnOutbox {
    @Bean
    static TransactionalOutbox own(JdbcOutbox rows, DataSource database, ValueCodecs codecs) {
      return new TransactionalOutbox(rows, database, codecs);
    }
  }

  @Test
  void twoStagesOnOneBrokerSeeOnlyTheirOwnEvents() {
    Shop staging =
        new Shop(false)
            .with(StagedOrders.class)
            .with(BowlineTester.class)
            .property("stage", "staging");
    Shop live =
        new Shop(false)
            .with(StagedOrders.class)
            .with(BowlineTester.class)
            .with(OwnOutbox.class)
            .property("stage", "live")
            .property("bowline.address", staging.broker.address());
    staging.run(first ->
        live.run(second -> {
          for (ApplicationContext context : List.of(first, second)) {
            context.getBean(BowlineSender.class).send(new WrongEvents.Staged("sent")).join();
            context.getBean(BowlineTester.class).awaitIdle();
            inTransaction(context, _ -> context.publishEvent(new WrongEvents.Staged("published")));
            context.getBean(BowlineTester.class).awaitIdle();
          }
          assertEquals(
              List.of("sent staging.orders", "published staging.orders"),
              first.getBean(StagedOrders.class).seen());
          assertEquals(
              List.of("sent live.orders", "published live.orders"),
              second.getBean(StagedOrders.class).seen());
        }));
    new Billing(StagedOrders.class).isRefused("Staged is wrong, since the placeholder");
  }
}
