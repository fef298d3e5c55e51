// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.message.Message;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineJdbcAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.ConnectionLog;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/** A suite with tests in memory and on Kafka, whose contexts Spring caches. */
final class CachedTestContextsIT {
  private static final String RUN = "cached-" + UUID.randomUUID();

  private final List<TestContext> started = new ArrayList<>();
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  @ImportAutoConfiguration({
    BowlineAutoConfiguration.class,
    BowlineJdbcAutoConfiguration.class,
    BowlineListenerAutoConfiguration.class
  })
  static class Service extends Billing.Noting {
    @Bean
    static DataSource database(@Value("${database:shared}") String name) {
      return new DriverManagerDataSource("jdbc:h2:mem:" + RUN + name + ";DB_CLOSE_DELAY=-1");
    }

    @Bean
    static JdbcTransactionManager transactions(DataSource database) {
      return new JdbcTransactionManager(database);
    }

    @BowlineListener(topic = "${topic}", group = "${topic}", deadLetters = "${topic}.dead")
    void bill(String order) {
      seen().add(order);
    }
  }

  @ContextConfiguration(classes = Service.class)
  @TestPropertySource(
      properties = {
        "spring.application.name=shop",
        "bowline.address=memory://beside-kafka",
        "bowline.create-topics=always",
        "bowline.outbox.name=shop",
        "bowline.listener.gap-store=true",
        "bowline.listener.retry-store.after=1s"
      })
  static class InMemory {
    @DynamicPropertySource
    static void addTopic(DynamicPropertyRegistry properties) {
      properties.add("topic", () -> RUN);
    }
  }

  static class OnKafka extends InMemory {
    @DynamicPropertySource
    static void addAddress(DynamicPropertyRegistry properties) {
      properties.add("bowline.address", () -> Servers.kafka().address());
    }
  }

  @TestPropertySource(properties = "database=other")
  static class OnKafkaWithOtherDatabase extends OnKafka {}

  /** Runs a test class that has one order billed, and returns its context. */
  private ApplicationContext billOrderIn(Class<?> testClass) throws Exception {
    TestContext test = new TestContextManager(testClass).getTestContext();
    started.add(test);
    ApplicationContext context = test.getApplicationContext();
    JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
    String order = UUID.randomUUID().toString();
    outbox.inTransaction(connection -> outbox.append(connection, Message.to(RUN).text(order)));
    Patience.until("it is billed", () -> context.getBean(Service.class).seen().contains(order));
    Patience.until("its row is deleted", () -> outbox.pending().rows() == 0);
    return context;
  }

  private static String outboxOf(ApplicationContext context) {
    return context.getBean(JdbcOutbox.class).name();
  }

  private long countWarningsOfStoresInMemory() {
    return log.warnings().stream().filter(line -> line.contains("gaps in memory")).count();
  }

  private void assertHasConfiguredStores(ApplicationContext context) {
    assertEquals(0, countWarningsOfStoresInMemory());
    assertEquals("shop", outboxOf(context));
    assertInstanceOf(JdbcRetryStore.class, context.getBean(RetryStore.class));
  }

  @AfterEach
  void closeContextsAndDatabase() {
    started.forEach(test -> test.markApplicationContextDirty(null));
    new JdbcTemplate(Service.database("shared")).execute("drop all objects");
  }

  @Test
  void aLaterTestOnKafkaLeavesNoRecordThatHoldsTheCachedOne() throws Exception {
    ApplicationContext inMemory = billOrderIn(InMemory.class);
    assertHasConfiguredStores(inMemory);
    String ofKafka = outboxOf(billOrderIn(OnKafka.class));

    assertEquals(1, countWarningsOfStoresInMemory());
    assertNotEquals("shop", ofKafka);
    assertEquals(
        List.of(ofKafka),
        new JdbcBrokerPlacementStore(inMemory.getBean(DataSource.class))
            .readAll().stream().map(placement -> placement.owner().name()).toList());
    billOrderIn(InMemory.class);
  }

  @Test
  void anEarlierTestOnKafkaKeepsTheConfiguredStores() throws Exception {
    assertHasConfiguredStores(billOrderIn(OnKafka.class));
    assertNotEquals("shop", outboxOf(billOrderIn(InMemory.class)));
    billOrderIn(OnKafka.class);
  }

  @Test
  void aTestOnKafkaKeepsThemOnceTheCachedContextIsClosed() throws Exception {
    billOrderIn(InMemory.class);
    started.removeFirst().markApplicationContextDirty(null);
    assertHasConfiguredStores(billOrderIn(OnKafka.class));
  }

  @Test
  void aTestOnKafkaKeepsThemInAnotherDatabase() throws Exception {
    billOrderIn(InMemory.class);
    assertHasConfiguredStores(billOrderIn(OnKafkaWithOtherDatabase.class));
  }
}
