// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.Outcome;
import io.bowline.producer.OutsideTransaction;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.CacheAwareContextLoaderDelegate;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.cache.DefaultCacheAwareContextLoaderDelegate;
import org.springframework.test.context.support.DefaultTestContext;
import org.springframework.test.context.transaction.TransactionalTestExecutionListener;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A direct send joins a transaction whose rollback could contradict it, and no other. */
final class DirectSendInTransactionTest {
  private static final Message ORDER = Message.to(Shop.TOPIC).key("anna");

  private static Runnable sendOf(ApplicationContext context) {
    return () -> context.getBean(BowlineSender.class).send(ORDER).join();
  }

  private static void assertJoins(ApplicationContext context) {
    assertTrue(context.getBean(BowlineSender.class).send(ORDER).join().awaitsCommit());
  }

  private static void runAfterTheEnd(Runnable step) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            step.run();
          }

          @Override
          public void afterCompletion(int status) {
            step.run();
          }
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"JDBC", "JPA", "no bean"})
  void onlyAnOpenWritableTransactionIsJoined(String kind) {
    Shop shop = new Shop(kind.equals("JPA"));
    shop.run(context -> {
      Runnable send = sendOf(context);
      PlatformTransactionManager manager =
          kind.equals("no bean")
              ? new JdbcTransactionManager(context.getBean(DataSource.class))
              : context.getBean(PlatformTransactionManager.class);
      TransactionTemplate suspending = new TransactionTemplate(manager);
      suspending.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
      ReliableProducer plain = context.getBean(Bowline.class).producer("plain").open();
      new TransactionTemplate(manager)
          .executeWithoutResult(_ -> {
            assertJoins(context);
            assertTrue(plain.send(ORDER).join().awaitsCommit());
            OutsideTransaction.send(() -> context.getBean(BowlineSender.class).send(ORDER).join());
            suspending.executeWithoutResult(_ -> send.run());
            assertEquals(2, shop.broker.stored(Shop.TOPIC).size());
            runAfterTheEnd(send);
          });
      TransactionTemplate readOnly = new TransactionTemplate(manager);
      readOnly.setReadOnly(true);
      readOnly.executeWithoutResult(_ -> send.run());
      assertEquals(7, shop.broker.stored(Shop.TOPIC).size());
    });
  }

  private static List<String> textsAt(Shop shop) {
    return shop.broker.stored(Shop.TOPIC).stream()
        .map(one -> new String(one.body(), UTF_8))
        .toList();
  }

  private static TransactionTemplate transactionsOf(ApplicationContext context) {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  private static void register(TransactionSynchronization callback) {
    TransactionSynchronizationManager.registerSynchronization(callback);
  }

  @Test
  void withAnOutboxTheChangeIsCommittedWhileTheBrokerIsAway() {
    Shop shop = new Shop(true);
    shop.run(context -> {
      shop.broker.kill();
      transactionsOf(context)
          .executeWithoutResult(_ -> {
            context.getBean(Shop.Trades.class).store("1");
            assertJoins(context);
          });
      assertEquals(1, context.getBean(Shop.Trades.class).count());
      shop.broker.start();
      Patience.until("it is sent", () -> textsAt(shop).size() == 1);
    });
  }

  @Test
  void aDirectSendDoesNotOvertakeAnAppendedOneOfItsKey() {
    Shop shop =
        new Shop(false)
            .property("bowline.outbox.relay.enabled", "false")
            .property("bowline.producer.max-block", "1s");
    shop.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      transactionsOf(context).executeWithoutResult(_ -> sender.send(ORDER.text("1")).join());

      Throwable early =
          assertThrows(CompletionException.class, sender.send(ORDER)::join).getCause();
      assertEquals(Outcome.REJECTED, assertInstanceOf(SendException.class, early).outcome());
      assertEquals(List.of(), textsAt(shop));
      sender.send(ORDER.key("ben").text("of another key")).join();

      JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
      try (var _ =
          OutboxRelay.of(outbox, context.getBean(Bowline.class).producer("shop")).start()) {
        Patience.until("it has left the outbox", () -> outbox.pending().rows() == 0);
        sender.send(ORDER.text("2")).join();
      }
      assertThat(textsAt(shop)).containsExactlyInAnyOrder("of another key", "1", "2");
    });
  }

  @Test
  void sendsInAndOutsideTransactionsKeepTheirOrder() {
    Shop shop = new Shop(false);
    shop.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      List<String> texts = IntStream.range(0, 20).mapToObj(Integer::toString).toList();
      for (int at = 0; at < texts.size(); at += 2) {
        Message first = ORDER.text(texts.get(at));
        transactionsOf(context).executeWithoutResult(_ -> sender.send(first).join());
        sender.send(ORDER.text(texts.get(at + 1))).join();
      }
      assertEquals(texts, textsAt(shop));
    });
  }

  private static Shop shopThatHoldsSends(boolean jpa) {
    return new Shop(jpa)
        .property("bowline.producer.order-per-lane", "true")
        .property("bowline.outbox.parallel-keys", "true");
  }

  @ParameterizedTest(name = "JPA: {0}")
  @ValueSource(booleans = {false, true})
  void aHeldSendWaitsForAllThatCanForbidTheCommit(boolean jpa) {
    Shop shop = shopThatHoldsSends(jpa);
    shop.run(context -> {
      Shop.Trades trades = context.getBean(Shop.Trades.class);
      trades.store("taken");
      List<Runnable> lastSteps =
          List.of(
              () -> trades.store("taken"), // JPA finds that out in its flush
              () ->
                  register(
                      new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                          throw new IllegalStateException("planned");
                        }
                      }),
              () ->
                  transactionsOf(context).executeWithoutResult(TransactionStatus::setRollbackOnly),
              () ->
                  assertThrows(
                      IllegalArgumentException.class,
                      () -> context.getBean(BowlineSender.class).send(new Object()).join()));
      for (Runnable step : lastSteps) {
        assertThrows(
            RuntimeException.class,
            () ->
                transactionsOf(context)
                    .executeWithoutResult(_ -> {
                      assertJoins(context);
                      step.run();
                    }));
      }
      context.getBean(BowlineSender.class).send(ORDER.text("last")).join();
      assertEquals(List.of("last"), textsAt(shop));
    });
  }

  @Test
  void aSendThatIsNotConfirmedWithinTheTimeoutOfItsTransactionIsGivenUp() {
    Shop shop = shopThatHoldsSends(false);
    shop.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      sender.send(ORDER.text("before")).join();
      shop.broker.failMatching(_ -> true);
      TransactionTemplate limited = transactionsOf(context);
      limited.setTimeout(2);

      assertThrows(
          SendException.class,
          () ->
              limited.executeWithoutResult(_ -> {
                context.getBean(Shop.Trades.class).store("1");
                sender.send(ORDER.text("rolled back")).join();
              }));

      shop.broker.failMatching(_ -> false);
      sender.send(ORDER.text("after")).join();
      assertEquals(List.of("before", "after"), textsAt(shop));
      assertEquals(0, context.getBean(Shop.Trades.class).count());
    });
  }

  @ParameterizedTest(name = "held: {0}")
  @ValueSource(booleans = {false, true})
  void aSendInANewTransactionAfterACommitArrives(boolean isHeld) {
    Shop shop = isHeld ? shopThatHoldsSends(true) : new Shop(true);
    shop.run(context -> {
      PlatformTransactionManager manager = context.getBean(PlatformTransactionManager.class);
      transactionsOf(context)
          .executeWithoutResult(_ ->
              register(
                  new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int outcome) {
                      AppendingService.commit(manager, () -> assertJoins(context));
                    }
                  }));
      Patience.until("it is sent", () -> textsAt(shop).size() == 1);
    });
  }

  record Announcer(BowlineSender sender) {}

  @ParameterizedTest(name = "JPA: {0}")
  @ValueSource(booleans = {false, true})
  void aServiceWithoutAnOutboxHasItsConnectionWatchedToo(boolean jpa) {
    Shop shop = new Shop(jpa).with(Announcer.class).property("bowline.outbox.name", "false");
    shop.run(context -> {
      assertEquals(0, context.getBeanNamesForType(JdbcOutbox.class).length);
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      transactionsOf(context)
          .executeWithoutResult(_ -> {
            jdbc.execute("savepoint before");
            assertJoins(context);
            jdbc.execute("rollback to savepoint before");
          });
      assertEquals(List.of(), textsAt(shop));
    });
  }

  @Test
  void aJdbcTransactionThatHasJoinedJpaLeavesItsSendsToThat() {
    Shop shop = shopThatHoldsSends(true);
    AppendingService.run(
        shop,
        service -> {
          for (var manager : List.of(service.jdbcBean, service.ofLibrary)) {
            for (boolean commits : List.of(false, true)) {
              new TransactionTemplate(service.jpaBean)
                  .executeWithoutResult(status -> {
                    service.outbox.append(ORDER.text("appended"));
                    new TransactionTemplate(manager)
                        .executeWithoutResult(_ ->
                            service
                                .context
                                .getBean(BowlineSender.class)
                                .send(ORDER.text("held " + commits))
                                .join());
                    if (!commits) {
                      status.setRollbackOnly();
                    }
                  });
            }
          }
          assertThat(textsAt(shop))
              .filteredOn(text -> text.startsWith("held"))
              .containsExactly("held true", "held true");
        });
  }

  @Test
  void aSendAfterTheCommitDoesNotWaitForTheRelayWithItsConnection() {
    Shop shop = new Shop(false).property("bowline.outbox.relay.enabled", "false");
    shop.run(context -> {
      transactionsOf(context)
          .executeWithoutResult(_ -> {
            assertJoins(context);
            runAfterTheEnd(sendOf(context));
          });
      assertEquals(3, context.getBean(JdbcOutbox.class).pending().rows());
    });
  }

  static class Forwarder {
    private final BowlineSender sender;

    Forwarder(BowlineSender sender) {
      this.sender = sender;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void forward(Received order) {
      Runnable send = () -> sender.send(Message.to("copies")).join();
      runAfterTheEnd(send);
    }
  }

  @Test
  void aListenerWithAnInboxMaySendAfterItsCommit() {
    Shop shop = new Shop(false).with(Forwarder.class).property("bowline.topics[1].name", "copies");
    shop.run(context -> {
      sendOf(context).run();
      Patience.until("it is handled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
      assertEquals(2, shop.broker.stored("copies").size());
    });
  }

  static class TransactionalTest {
    @Transactional
    public void test() {}
  }

  /** What Spring's support for tests passes to its listeners. */
  private static TestContext testContextOf(ApplicationContext context) throws Exception {
    CacheAwareContextLoaderDelegate loaded =
        new DefaultCacheAwareContextLoaderDelegate() {
          @Override
          public ApplicationContext loadContext(MergedContextConfiguration any) {
            return context;
          }
        };
    Class<?> type = TransactionalTest.class;
    TestContext test =
        new DefaultTestContext(
            type, new MergedContextConfiguration(type, null, null, null, null), loaded);
    Method method = type.getMethod("test");
    test.updateState(new TransactionalTest(), method, null);
    return test;
  }

  @Test
  void theTransactionOfATestIsJoinedOnlyInATransactionalMethod() {
    Shop shop = new Shop(false);
    shop.run(context -> {
      TransactionManager manager = context.getBean(PlatformTransactionManager.class);
      ProxyFactory service = new ProxyFactory((Runnable) () -> assertJoins(context));
      service.addAdvice(
          new TransactionInterceptor(manager, new MatchAlwaysTransactionAttributeSource()));
      TestContext test = assertDoesNotThrow(() -> testContextOf(context));
      var listener = new TransactionalTestExecutionListener();
      assertDoesNotThrow(() -> listener.beforeTestMethod(test));
      try {
        sendOf(context).run();
        ((Runnable) Objects.requireNonNull(service.getProxy())).run();
      } finally {
        assertDoesNotThrow(() -> listener.afterTestMethod(test));
      }
      assertEquals(1, shop.broker.stored(Shop.TOPIC).size());
    });
  }
}
