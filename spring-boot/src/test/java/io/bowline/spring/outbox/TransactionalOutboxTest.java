// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxFull;
import io.bowline.jdbc.OutboxWork;
import io.bowline.message.Message;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Messages and changes in one transaction of Spring, with JDBC alone and with JPA. */
@ParameterizedClass(name = "JPA: {0}")
@ValueSource(booleans = {false, true})
final class TransactionalOutboxTest {
  private final Shop shop;

  TransactionalOutboxTest(boolean jpa) {
    shop = new Shop(jpa);
  }

  private static Message message(String id) {
    return Message.to(Shop.TOPIC).key("user-7").id(id).text("100");
  }

  private static void buy(ApplicationContext context, String id) {
    context.getBean(Trades.class).store(id);
    context.getBean(TransactionalOutbox.class).append(message(id));
  }

  private static TransactionTemplate transaction(ApplicationContext context) {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  private void awaitSent(ApplicationContext context, String... ids) {
    JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
    Patience.until("all is sent", () -> outbox.pending().rows() == 0, outbox::pending);
    assertEquals(
        List.of(ids), shop.broker.stored(Shop.TOPIC).stream().map(Outgoing::messageId).toList());
  }

  @Test
  void onlyCommittedMessagesAreSent() {
    shop.run(context -> {
      transaction(context)
          .executeWithoutResult(status -> {
            buy(context, "rolled-back");
            status.setRollbackOnly();
          });
      assertEquals(0, context.getBean(Trades.class).count());
      transaction(context).executeWithoutResult(_ -> buy(context, "committed"));
      assertEquals(1, context.getBean(Trades.class).count());
      awaitSent(context, "committed");
    });
  }

  @Test
  void theLockTimeoutIsAProperty() {
    shop.property("bowline.outbox.lock-timeout", "1s")
        .run(context -> {
          JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
          transaction(context).executeWithoutResult(_ -> buy(context, "first"));
          try (Connection other = context.getBean(DataSource.class).getConnection()) {
            other.setAutoCommit(false);
            outbox.append(other, message("open"));
            RuntimeException failure =
                assertThrows(
                    RuntimeException.class,
                    () -> transaction(context).executeWithoutResult(_ -> buy(context, "behind")));
            String said = String.valueOf(failure.getCause());
            assertTrue(said.contains("within 1 s") && said.contains("user-7"), said);
            other.rollback();
          } catch (SQLException failure) {
            throw new AssertionError(failure);
          }
        });
  }

  /** The outbox's own method, which has a transaction of its own elsewhere. */
  @Test
  void inTransactionJoinsTheCurrentOne() {
    shop.run(context -> {
      JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
      OutboxWork<String> append = connection -> outbox.append(connection, message("m"));
      transaction(context)
          .executeWithoutResult(status -> {
            assertEquals("m", assertDoesNotThrow(() -> outbox.inTransaction(append)));
            status.setRollbackOnly();
          });
      assertEquals(0, outbox.pending().rows());
      assertEquals("m", assertDoesNotThrow(() -> outbox.inTransaction(append)));
      awaitSent(context, "m");
    });
  }

  @Test
  void aChangeIsNotCommittedAfterAFullOutboxHasRefusedItsMessage() {
    shop.property("bowline.outbox.max-pending", "1")
        .property("bowline.outbox.relay.enabled", "false")
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          List<Message> untilNextCount = Collections.nCopies(1_000, message("waiting"));
          transaction(context).executeWithoutResult(_ -> outbox.append(untilNextCount));
          assertCaughtFailurePreventsCommit(
              context, OutboxFull.class, () -> outbox.append(message("refused")));
        });
  }

  @Test
  void aChangeIsNotCommittedAfterItsMessageCouldNotBeScheduled() {
    shop.run(context -> {
      TransactionalOutbox withoutScheduling = context.getBean(TransactionalOutbox.class);
      assertCaughtFailurePreventsCommit(
          context,
          IllegalStateException.class,
          () -> withoutScheduling.schedule(message("later"), Instant.EPOCH));
    });
  }

  private static void assertCaughtFailurePreventsCommit(
      ApplicationContext context, Class<? extends RuntimeException> failure, Executable write) {
    Trades trades = context.getBean(Trades.class);
    assertThrows(
        DataAccessException.class,
        () ->
            transaction(context)
                .executeWithoutResult(_ -> {
                  trades.store("without a message");
                  assertThrows(failure, write);
                }));
    assertEquals(0, trades.count());
  }

  @Test
  void withoutATransactionNothingIsAppended() {
    shop.run(context -> {
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      Exception refused =
          assertThrows(IllegalStateException.class, () -> outbox.append(message("m")));
      assertTrue(refused.toString().contains("there is no transaction"), refused::toString);
    });
  }

  @Test
  void inATransactionOfAnotherDatabaseNothingIsAppended() {
    DataSource other = new DriverManagerDataSource("jdbc:h2:mem:");
    TransactionTemplate elsewhere = new TransactionTemplate(new JdbcTransactionManager(other));
    shop.run(context -> {
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      Exception refused =
          assertThrows(
              IllegalStateException.class,
              () -> elsewhere.execute(_ -> outbox.append(message("m"))));
      assertTrue(refused.toString().contains("data source"), refused::toString);
      assertEquals(0, context.getBean(JdbcOutbox.class).pending().rows());
    });
  }

  @Test
  void inAReadOnlyTransactionNothingIsAppended() {
    shop.run(context -> {
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      TransactionTemplate reading = transaction(context);
      reading.setReadOnly(true);
      Exception refused =
          assertThrows(
              IllegalStateException.class, () -> reading.execute(_ -> outbox.append(message("m"))));
      assertTrue(refused.toString().contains("read-only"), refused::toString);
    });
  }

  @Test
  void theServiceStartsAndStoresWhileItsBrokerIsAway() {
    shop.broker.kill();
    shop.run(context -> {
      transaction(context).executeWithoutResult(_ -> buy(context, "m"));
      shop.broker.start();
      awaitSent(context, "m");
    });
  }
}
