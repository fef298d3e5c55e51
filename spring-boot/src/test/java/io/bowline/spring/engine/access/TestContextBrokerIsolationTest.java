// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.producer.ReliableProducer;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineJdbcAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BrokerAwayTest;
import io.bowline.spring.ConnectionLog;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Cluster;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/** Contexts with the same in-memory address. */
final class TestContextBrokerIsolationTest {
  private static final String NAME = "of-cached-contexts";

  @ImportAutoConfiguration(BowlineAutoConfiguration.class)
  static class Service {}

  @ContextConfiguration(classes = Service.class)
  @TestPropertySource(
      properties = {"bowline.address=memory://" + NAME, "bowline.topics[0].name=orders"})
  static class First {}

  @TestPropertySource(properties = "another=context")
  static class Second extends First {}

  @ImportAutoConfiguration({BowlineAutoConfiguration.class, BowlineJdbcAutoConfiguration.class})
  static class WithOutbox {
    @Bean
    DataSource database() {
      return new DriverManagerDataSource("jdbc:h2:mem:" + NAME + ";DB_CLOSE_DELAY=-1");
    }

    @Bean
    JdbcTransactionManager transactions(DataSource database) {
      return new JdbcTransactionManager(database);
    }
  }

  @ContextConfiguration(classes = WithOutbox.class)
  @TestPropertySource(
      properties = {
        "spring.application.name=shop",
        "bowline.address=memory://with-outbox",
        "bowline.outbox.name=shop"
      })
  static class FirstWithOutbox {}

  @TestPropertySource(properties = "bowline.address=memory://with-another-outbox")
  static class SecondWithOutbox extends FirstWithOutbox {}

  @ImportAutoConfiguration({
    BowlineAutoConfiguration.class,
    BowlineJdbcAutoConfiguration.class,
    BowlineListenerAutoConfiguration.class
  })
  static class WithUsedDatabase extends Billing.Noting {
    @Bean
    static DataSource database() {
      DataSource database =
          new DriverManagerDataSource("jdbc:h2:mem:" + NAME + "-used;DB_CLOSE_DELAY=-1");
      JdbcSchema.of(database).create();
      BrokerIdentity kafka =
          new BrokerIdentity("kafka", Set.of("real:9092"), new Cluster("", Set.of(), Set.of()));
      for (GroupOrOutbox owner :
          List.of(
              GroupOrOutbox.outbox("shop"), GroupOrOutbox.group(Billing.GROUP, Billing.TOPIC))) {
        new JdbcBrokerPlacementStore(database)
            .compareAndSet(
                null,
                new TopicBrokerPlacement(
                    owner,
                    Billing.TOPIC,
                    TopicBrokerPlacement.MoveState.SETTLED,
                    kafka,
                    1,
                    null,
                    Set.of()));
      }
      return database;
    }

    @Bean
    static JdbcTransactionManager transactions(DataSource database) {
      return new JdbcTransactionManager(database);
    }

    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        inbox = true)
    void bill(String order) {
      seen().add(order);
    }
  }

  @ContextConfiguration(classes = WithUsedDatabase.class)
  @TestPropertySource(
      properties = {
        "spring.application.name=shop",
        "bowline.address=memory://on-a-used-database",
        "bowline.outbox.name=shop",
        "bowline.listener.gap-store=true",
        "bowline.listener.retry-store.after=1s"
      })
  static class OnUsedDatabase {}

  @Test
  void aContextRunsBesideTheStoresOfARealService() throws Exception {
    TestContext test = new TestContextManager(OnUsedDatabase.class).getTestContext();
    try (ConnectionLog log = new ConnectionLog()) {
      assertNotEquals("shop", outboxOf(test));
      assertThat(log.warnings()).anyMatch(line -> line.contains("uses up its key numbers"));
      JdbcOutbox outbox = test.getApplicationContext().getBean(JdbcOutbox.class);
      outbox.inTransaction(connection -> outbox.append(connection, Billing.order("one")));
      List<Object> seen = test.getApplicationContext().getBean(WithUsedDatabase.class).seen();
      Patience.until("it is billed", () -> seen.contains("one"));
      DataSource database = test.getApplicationContext().getBean(DataSource.class);
      assertEquals(Set.of(), JdbcRetryStore.in(database).groups(Billing.TOPIC));
      RetryStore injected = test.getApplicationContext().getBean(RetryStore.class);
      assertEquals(Set.of(Billing.GROUP), injected.groups(Billing.TOPIC));
    } finally {
      test.markApplicationContextDirty(null);
    }
  }

  private static String outboxOf(TestContext test) {
    return test.getApplicationContext().getBean(JdbcOutbox.class).name();
  }

  @Test
  void aCachedContextKeepsItsOutboxToItselfUntilItIsClosed() {
    TestContext first = new TestContextManager(FirstWithOutbox.class).getTestContext();
    TestContext second = new TestContextManager(SecondWithOutbox.class).getTestContext();
    try {
      assertEquals("shop", outboxOf(first));
      assertNotEquals("shop", outboxOf(second));
      first.markApplicationContextDirty(null);
      assertEquals("shop", outboxOf(first));
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
  }

  private static int storedAfterASend(TestContext test) {
    Bowline bowline = test.getApplicationContext().getBean(Bowline.class);
    try (ReliableProducer producer = bowline.producer("test").open()) {
      producer.send(Billing.order("one")).join();
    }
    return InMemoryBroker.named(NAME).stored(Billing.TOPIC).size();
  }

  @Test
  void aCachedContextKeepsItsBrokerToItselfUntilItIsClosed() {
    TestContext first = new TestContextManager(First.class).getTestContext();
    TestContext second = new TestContextManager(Second.class).getTestContext();
    try {
      assertEquals(1, storedAfterASend(first));
      assertEquals(1, storedAfterASend(second));
      first.markApplicationContextDirty(null);
      assertEquals(2, storedAfterASend(first));
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
  }

  @Test
  void contextsThatATestStartsItselfShareIt() {
    Billing receiving = new Billing(BrokerAwayTest.Worker.class);
    Billing sending = new Billing().with("bowline.address=" + receiving.broker.address());
    receiving.run(_ -> {
      sending.run(_ -> sending.send(Billing.order("one")));
      assertEquals(List.of("one"), receiving.handle());
    });
  }
}
