// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Listeners with an inbox: its settings, its transaction, and the connections that it takes. */
@Tag("contract")
final class ListenerInboxTest {
  private static final String DEAD = "beans.dead";

  private static Shop shop(boolean jpa, Class<?> listener) {
    return new Shop(jpa)
        .with(listener)
        .property("bowline.topics[0].dead-letters", DEAD)
        .property("bowline.listener.dead-letters", DEAD)
        .property("bowline.listener.retry.attempts", "2")
        .property("bowline.listener.retry.backoff", "1ms");
  }

  private static void handle(Shop shop, ApplicationContext context, String... texts) {
    try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
      for (String text : texts) {
        producer.send(Message.to(Shop.TOPIC).key("user-7").text(text)).join();
      }
    }
    Patience.until("all is acknowledged", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
  }

  private static void assertRefused(Shop shop, String reason) {
    AssertionError refused = assertThrows(AssertionError.class, () -> shop.run(_ -> {}));
    String said = NestedExceptionUtils.getMostSpecificCause(refused).toString();
    assertTrue(said.contains(reason), said);
  }

  static class Storing extends Noting {
    private final Trades trades;
    private final JdbcTemplate jdbc;

    Storing(Trades trades, JdbcTemplate jdbc) {
      this.trades = trades;
      this.jdbc = jdbc;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void store(String id) {
      seen().add(id);
      if (!id.equals("callback")) {
        trades.store(id);
        return;
      }
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              jdbc.execute("call no_such_function()");
            }
          });
    }
  }

  @Test
  void aDatabaseErrorJustBeforeTheCommitUsesUpAttempts() {
    Shop shop = shop(true, Storing.class);
    String tooLong = "x".repeat(300);
    shop.run(context -> {
      handle(shop, context, tooLong, "callback", "good");
      assertEquals(
          List.of(tooLong, tooLong, "callback", "callback", "good"),
          context.getBean(Storing.class).seen());
      assertEquals(2, shop.broker.stored(DEAD).size());
      assertEquals(1, context.getBean(Trades.class).count());
    });
  }

  @Test
  void aGroupChecksItselfAgainstTheSenderThatAPropertyNames() throws Exception {
    String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;USER=sa";
    DataSource trade = new DriverManagerDataSource(address);
    JdbcSchema.of(trade).create();
    JdbcOutbox outbox = JdbcOutbox.in(trade, "trades");
    outbox.inTransaction(c -> outbox.append(c, Message.to(Shop.TOPIC).key("user-7").text("one")));
    Shop shop =
        shop(false, Storing.class)
            .property("bowline.listener.gap-store", "true")
            .property("bowline.inbox.reconcile-every", "100ms")
            .property("bowline.inbox.senders.trade", address);
    shop.run(context -> {
      OutboxRelay.of(outbox, context.getBean(Bowline.class).producer("trade")).start();
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      Patience.until(
          "the sender is checked",
          () ->
              jdbc.queryForList("select sender from bowline_inbox_checked", String.class)
                  .contains("outbox trades of sender 1"));
    });
  }

  @Test
  void aSenderThatIsNoAddressAndNoBeanIsRefused() {
    assertRefused(
        shop(false, Storing.class)
            .property("bowline.inbox.senders.trade", "postgres://me:secret@db/trade"),
        "bowline.inbox.senders.trade is neither");
  }

  @Test
  void anInboxTakesIdsFromTheHeaderThatItsPropertyNames() {
    Shop shop = shop(false, Storing.class).property("bowline.listener.id-header", "id");
    shop.run(context -> {
      try (ReliableProducer producer = context.getBean(Bowline.class).producer("other").open()) {
        Message event = Message.to(Shop.TOPIC).key("user-7").header("id", "1");
        producer.send(event.text("event")).join();
        producer.send(event.text("again")).join();
      }
      handle(shop, context, "plain");
      assertEquals(List.of("event", "plain"), context.getBean(Storing.class).seen());
    });
  }

  @Test
  void anInboxRemembersAsLongAsItsPropertySays() {
    Shop shop = shop(false, Storing.class).property("bowline.listener.redelivered-for", "30d");
    shop.run(context -> handle(shop, context, "by default"));
    assertRefused(shop.property("bowline.inbox.remembers", "20d"), "remembers");
    shop.property("bowline.inbox.remembers", "45d").run(context -> handle(shop, context, "one"));
  }

  @Test
  void anInboxIsPurgedAsOftenAsItsPropertySays() {
    Shop shop = shop(false, Storing.class).property("bowline.inbox.purge-every", "10ms");
    shop.run(context -> {
      handle(shop, context, "one");
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      assertEquals(1, jdbc.update("update bowline_inbox set done_at = 0"));
      Patience.until(
          "it is deleted", () -> jdbc.queryForList("select * from bowline_inbox").isEmpty());
    });
  }

  @ParameterizedTest
  @CsvSource({"timeout, 2d, timeout", "purge-every, 0s, purgeEvery", "remember, 45d, unbound"})
  void aWrongPropertyEndsTheStart(String name, String value, String reason) {
    assertRefused(shop(false, Storing.class).property("bowline.inbox." + name, value), reason);
  }

  static class Strict extends Noting {
    private final DataSource database;

    Strict(DataSource database) {
      this.database = database;
    }

    @Transactional(isolation = Isolation.SERIALIZABLE, timeout = 3_600)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text, Connection connection) throws SQLException {
      Object holder = TransactionSynchronizationManager.getResource(database);
      seen().add(connection.getTransactionIsolation());
      seen().add(((ConnectionHolder) Objects.requireNonNull(holder)).hasTimeout());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void isolationAndTimeoutAreThoseOfTheMethod(boolean jpa) {
    Shop shop = shop(jpa, Strict.class);
    shop.run(context -> {
      handle(shop, context, "one");
      assertEquals(
          List.of(Connection.TRANSACTION_SERIALIZABLE, true), context.getBean(Strict.class).seen());
    });
  }

  @Transactional(readOnly = true)
  static class ReadOnly {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text) {}
  }

  static class Beside {
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text) {}
  }

  static class Lenient {
    @jakarta.transaction.Transactional(dontRollbackOn = IllegalStateException.class)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text) {}
  }

  static class Dirty {
    @Transactional(isolation = Isolation.READ_UNCOMMITTED)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text) {}
  }

  static class Unlike {
    @Transactional(isolation = Isolation.SERIALIZABLE)
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, types = "one")
    public void one(String text) {}

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, types = "other")
    public void other(String text) {}
  }

  @ParameterizedTest
  @CsvSource({
    "ReadOnly, readOnly",
    "Beside, propagation",
    "Lenient, noRollbackFor",
    "Dirty, READ_UNCOMMITTED",
    "Unlike, the same on both"
  })
  void aListenerThatAnInboxCannotSupportFailsTheStart(String listener, String reason)
      throws Exception {
    Shop shop = shop(false, Class.forName(getClass().getName() + "$" + listener));
    assertRefused(shop.property("bowline.listener.auto-startup", "false"), reason);
  }

  static class Managers {
    @Bean
    @Primary
    PlatformTransactionManager own(DataSource database) {
      return new JdbcTransactionManager(database);
    }

    @Bean
    PlatformTransactionManager archive() {
      return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    }
  }

  static class Named {
    @Transactional("${manager}")
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void on(String text) {}
  }

  @Test
  void onlyTheTransactionManagerOfTheInboxMayBeNamed() {
    Shop shop = shop(false, Named.class).with(Managers.class);
    assertRefused(shop.property("manager", "archive"), "transaction manager");
    shop.property("manager", "own").run(context -> handle(shop, context, "one"));
  }

  /** Counts the calls that run at once. */
  static final class Gate {
    final CountDownLatch open = new CountDownLatch(1);
    final AtomicInteger most = new AtomicInteger();
    private final AtomicInteger running = new AtomicInteger();

    void pass() throws InterruptedException {
      most.accumulateAndGet(running.incrementAndGet(), Math::max);
      assertTrue(open.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      running.decrementAndGet();
    }
  }

  static class Three {
    final List<Gate> gates = List.of(new Gate(), new Gate(), new Gate());

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void beans(String text) throws InterruptedException {
      gates.getFirst().pass();
    }

    @BowlineListener(topic = Shop.TOPIC, group = "audit", inbox = true)
    void audit(String text) throws InterruptedException {
      gates.get(1).pass();
    }

    @BowlineListener(topic = Shop.TOPIC, group = "plain")
    void plain(String text) throws InterruptedException {
      gates.get(2).pass();
    }
  }

  private static void assertRunAtOnce(Shop shop, ApplicationContext context, List<Integer> most) {
    List<Gate> gates = context.getBean(Three.class).gates;
    Supplier<List<Integer>> seen = () -> gates.stream().map(gate -> gate.most.get()).toList();
    try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
      for (int key = 0; key < 40; key++) {
        producer.send(Message.to(Shop.TOPIC).key("user-" + key).text("100")).join();
      }
      Patience.until("all run", () -> seen.get().equals(most), seen);
    } finally {
      gates.forEach(gate -> gate.open.countDown());
    }
    for (String group : List.of("beans", "audit")) {
      Patience.until("all is handled", () -> shop.broker.unaccepted(Shop.TOPIC, group) == 0);
    }
    assertEquals(most, seen.get());
  }

  @ParameterizedTest
  @CsvSource({
    "10, , 2, 2, 0",
    "100, , 16, 16, 0",
    "10, 4, 4, 1, 0",
    "10, 9, 9, 1, 1",
    "2, , 1, 1, 1"
  })
  void listenersWithAnInboxLeaveHalfOfThePoolUnlessTheirConcurrencyIsSet(
      String pool, @Nullable String set, int beans, int audit, int warned) {
    Shop shop =
        shop(false, Three.class)
            .property("bowline.outbox.name", "false")
            .property("bowline.topics[0].groups", "beans,audit,plain")
            .property("spring.datasource.hikari.maximum-pool-size", pool);
    if (set != null) {
      shop.property("bowline.listeners.beans.concurrency", set);
    }
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger("io.bowline.warnings.connection-pool");
    log.addAppender(warnings);
    warnings.start();
    try {
      shop.run(context -> {
        assertRunAtOnce(shop, context, List.of(beans, audit, 16));
        assertEquals(warned, warnings.list.size(), warnings.list::toString);
        context.getBean(ListenerRegistry.class).setConcurrency("audit", Integer.parseInt(pool));
        assertEquals(warned + 1, warnings.list.size(), "a change repeats the warning");
      });
    } finally {
      log.detachAppender(warnings);
    }
  }
}
