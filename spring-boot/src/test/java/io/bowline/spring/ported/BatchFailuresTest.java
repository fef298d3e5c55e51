// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners that name the bad record of a batch as under Spring Kafka. */
final class BatchFailuresTest {
  /** Notes the texts up to and including the bad one. */
  static class Booking extends Billing.Noting {
    void book(List<Received> messages) {
      for (int i = 0; i < messages.size(); i++) {
        seen().add(messages.get(i).text());
        if (messages.get(i).text().endsWith("bad")) {
          throw failure(messages.get(i), i);
        }
      }
    }

    RuntimeException failure(Received bad, int index) {
      return new BatchListenerFailedException("bad", new ArithmeticException(), index);
    }
  }

  static class AcrossKeys extends Booking {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        acrossKeys = true,
        concurrency = 1)
    void on(List<Received> messages) {
      book(messages);
    }
  }

  static class OfOneKey extends Booking {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(List<Received> messages) {
      book(messages);
    }
  }

  static class ByRecord extends OfOneKey {
    @Override
    RuntimeException failure(Received bad, int index) {
      long offset = Long.parseLong(bad.origin().position());
      return new IllegalStateException(
          new BatchListenerFailedException(
              "bad",
              new ArithmeticException(),
              new ConsumerRecord<>(bad.topic(), bad.origin().lane(), offset, "", "")));
    }
  }

  static class WrongIndex extends OfOneKey {
    @Override
    RuntimeException failure(Received bad, int index) {
      return super.failure(bad, 100);
    }
  }

  @Transactional
  static class RollingBack extends OfOneKey {}

  /** Like a listener that passes its list to a transactional service. */
  static class Delegating extends OfOneKey {
    private final PlatformTransactionManager manager =
        new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));

    @Override
    void book(List<Received> messages) {
      new TransactionTemplate(manager).executeWithoutResult(_ -> super.book(messages));
    }
  }

  static class DelegatingToProxy extends OfOneKey {
    @Override
    void book(List<Received> messages) {
      Runnable service = () -> super.book(messages);
      ProxyFactory proxies = new ProxyFactory(service);
      TransactionManager manager =
          new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
      proxies.addAdvice(
          new TransactionInterceptor(manager, new MatchAlwaysTransactionAttributeSource()));
      ((Runnable) proxies.getProxy()).run();
    }
  }

  /** What the listener sees of a backlog, in which the first letter of a text is its key. */
  private static void assertSees(Class<?> listener, String sent, String expected) {
    Billing service =
        new Billing(listener)
            .with(
                "bowline.topics[0].lanes=1",
                "bowline.listener.auto-startup=false",
                "bowline.listener.fatal=java.lang.ArithmeticException");
    service.run(context -> {
      service.send(
          Arrays.stream(sent.split(" "))
              .map(text -> Billing.order(text).key(text.substring(0, 1)))
              .toArray(Message[]::new));
      context.getBean(ListenerRegistry.class).start(Billing.GROUP);
      assertEquals(List.of(expected.split(" ")), service.handle());
      assertEquals(1, service.deadLetters().size());
    });
  }

  @Test
  void earlierMessagesAreAcknowledgedAndTheCauseIsFatal() {
    assertSees(OfOneKey.class, "a1 a2 abad a4", "a1 a2 abad a4");
  }

  @Test
  void theNamedMessageMayHaveAnotherKeyThanTheFirst() {
    assertSees(AcrossKeys.class, "a1 a2 b1 bbad b3", "a1 a2 b1 bbad b3");
  }

  @Test
  void aRecordNamesTheMessageInAWrappedException() {
    assertSees(ByRecord.class, "a1 abad a3", "a1 abad a3");
  }

  @Test
  void anIndexOutsideTheBatchAcknowledgesNothing() {
    assertSees(WrongIndex.class, "a1 abad a3", "a1 abad a1 abad a3");
  }

  @Test
  void messagesThatWereRolledBackAreHandledAgain() {
    assertSees(RollingBack.class, "a1 abad a3", "a1 abad a1 abad a3");
  }

  @Test
  void messagesThatACalledServiceRolledBackAreHandledAgain() {
    assertSees(Delegating.class, "a1 abad a3", "a1 abad a1 abad a3");
    assertSees(DelegatingToProxy.class, "a1 abad a3", "a1 abad a1 abad a3");
  }
}
