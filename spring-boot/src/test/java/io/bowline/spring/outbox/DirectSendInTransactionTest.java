// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.OutsideTransaction;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.lang.reflect.Method;
import java.util.Objects;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.ApplicationContext;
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
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A direct send is refused where a rollback could contradict it, and nowhere else. */
final class DirectSendInTransactionTest {
  private static final Message ORDER = Message.to(Shop.TOPIC).key("anna");

  private static Runnable sendOf(ApplicationContext context) {
    return () -> context.getBean(BowlineSender.class).send(ORDER).join();
  }

  private static void assertRefused(Runnable send) {
    assertThrows(IllegalStateException.class, send::run);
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
  void onlyAnOpenWritableTransactionRefuses(String kind) {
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
          .executeWithoutResult(status -> {
            assertRefused(send);
            assertRefused(() -> plain.send(ORDER).join());
            OutsideTransaction.send(() -> context.getBean(BowlineSender.class).send(ORDER).join());
            suspending.executeWithoutResult(none -> send.run());
            runAfterTheEnd(send);
          });
      TransactionTemplate readOnly = new TransactionTemplate(manager);
      readOnly.setReadOnly(true);
      readOnly.executeWithoutResult(status -> send.run());
      assertEquals(5, shop.broker.stored(Shop.TOPIC).size());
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
  void theTransactionOfATestRefusesOnlyInATransactionalMethod() {
    Shop shop = new Shop(false);
    shop.run(context -> {
      TransactionManager manager = context.getBean(PlatformTransactionManager.class);
      ProxyFactory service = new ProxyFactory(sendOf(context));
      service.addAdvice(
          new TransactionInterceptor(manager, new MatchAlwaysTransactionAttributeSource()));
      TestContext test = assertDoesNotThrow(() -> testContextOf(context));
      var listener = new TransactionalTestExecutionListener();
      assertDoesNotThrow(() -> listener.beforeTestMethod(test));
      try {
        sendOf(context).run();
        assertRefused((Runnable) Objects.requireNonNull(service.getProxy()));
      } finally {
        assertDoesNotThrow(() -> listener.afterTestMethod(test));
      }
      assertEquals(1, shop.broker.stored(Shop.TOPIC).size());
    });
  }
}
