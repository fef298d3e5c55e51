// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Services of Spring that take effect in the transaction of the inbox. */
@ParameterizedClass(name = "JPA: {0}")
@ValueSource(booleans = {false, true})
@Tag("contract")
final class SpringInboxTest {
  private final Shop shop;
  private final AtomicInteger calls = new AtomicInteger();

  SpringInboxTest(boolean jpa) {
    shop = new Shop(jpa);
  }

  /** Sends a message, and has it handled until that succeeds. */
  private void handle(ApplicationContext context, InboxHandler handler) {
    Bowline bowline = context.getBean(Bowline.class);
    DataSource database = context.getBean(DataSource.class);
    ManagedTransactions transactions = context.getBean(ManagedTransactions.class);
    try (JdbcInbox inbox = JdbcInbox.in(database, "beans").transactions(transactions).open();
        ReliableProducer producer = bowline.producer("test").open();
        ReliableConsumer consumer =
            bowline
                .consumer(Shop.TOPIC, "beans")
                .retry(Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(10)))
                .start(inbox.handler(handler))) {
      producer.send(Message.to(Shop.TOPIC).key("user-7").text("100")).join();
      Patience.until(
          "the message is acknowledged",
          () -> calls.get() > 0 && shop.broker.unaccepted(Shop.TOPIC, "beans") == 0,
          consumer::health);
    }
  }

  @Test
  void aServiceThatFailedTwiceHasOneEffect() {
    shop.run(context -> {
      Trades trades = context.getBean(Trades.class);
      handle(
          context,
          (_, _) -> {
            int call = calls.incrementAndGet();
            trades.store("trade of call " + call);
            if (call < 3) {
              throw new IllegalStateException("call " + call + " fails, as a test has it");
            }
          });
      assertEquals(1, trades.count());
      assertEquals(3, calls.get());
    });
  }

  /** As a deadlock does on MariaDB: what comes after it would be committed without the inbox. */
  @Test
  void aTransactionThatTheDatabaseRolledBackIsRetried() {
    shop.run(context -> {
      Trades trades = context.getBean(Trades.class);
      JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
      handle(
          context,
          (_, _) -> {
            if (calls.incrementAndGet() == 1) {
              jdbc.execute("rollback");
            }
            trades.store("call " + calls.get());
          });
      assertEquals(2, calls.get());
      assertEquals(1, trades.count());
    });
  }

  /** It may happen again, which nothing but the log says. */
  @Test
  void aTransactionBesideThatOfTheInboxIsLogged() {
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(PlatformTransactionRunner.class);
    log.addAppender(warnings);
    warnings.start();
    try {
      shop.run(context -> {
        Trades trades = context.getBean(Trades.class);
        TransactionTemplate beside =
            new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        beside.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        handle(
            context,
            (_, _) -> {
              int call = calls.incrementAndGet();
              beside.executeWithoutResult(_ -> trades.store("call " + call));
            });
      });
    } finally {
      log.detachAppender(warnings);
    }
    assertEquals(1, warnings.list.size());
    assertTrue(
        warnings.list.getFirst().getMessage().contains("REQUIRES_NEW"), warnings.list::toString);
  }

  /** The service marks the transaction, so it cannot be committed whatever the handler does. */
  @Test
  void aHandlerThatGoesOnAfterAFailedServiceIsCalledAgain() {
    shop.run(context -> {
      Trades trades = context.getBean(Trades.class);
      trades.store("taken");
      handle(
          context,
          (_, _) -> {
            int call = calls.incrementAndGet();
            try {
              trades.store(call < 3 ? "taken" : "free");
            } catch (RuntimeException _) {
              // as a careless handler does
            }
          });
      assertEquals(2, trades.count());
      assertEquals(3, calls.get());
    });
  }
}
