// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.Scheduled;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Scheduled sends in the transactions of Spring. */
final class ScheduledSendsTest {
  private static final Instant FUTURE = Instant.parse("2901-01-01T00:00:00.000000001Z");
  private static final String SCHEDULING = "bowline.outbox.scheduling";

  private final Shop shop = new Shop(false).property(SCHEDULING, "true");

  record Reminder(int beans) {}

  private static Message message(String id) {
    return Message.to(Shop.TOPIC).key("user-7").id(id).text(id);
  }

  private static void commit(ApplicationContext context, Consumer<TransactionalOutbox> work) {
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(_ -> work.accept(context.getBean(TransactionalOutbox.class)));
  }

  private static List<String> scheduled(ApplicationContext context) {
    return context.getBean(JdbcOutbox.class).scheduled(9).stream()
        .map(Scheduled::messageId)
        .toList();
  }

  @Test
  void dueMessagesAreSentAndOthersWaitAlsoWithJpa() {
    Shop jpa = new Shop(true).property(SCHEDULING, "true");
    jpa.run(context -> {
      commit(
          context,
          outbox -> {
            context.getBean(Trades.class).store("one");
            outbox.schedule(message("cancelled"), Instant.EPOCH);
            outbox.schedule(message("later"), FUTURE);
            String id = outbox.schedule(Shop.TOPIC, "user-7", new Reminder(1), FUTURE);
            assertTrue(outbox.reschedule(id, Instant.EPOCH));
            assertTrue(outbox.cancel("cancelled"));
            assertFalse(outbox.cancel("unknown"));
            assertFalse(outbox.reschedule("unknown", FUTURE));
          });
      Patience.until("one is sent", () -> !jpa.broker.stored(Shop.TOPIC).isEmpty());
      assertEquals(
          List.of("{\"beans\":1}"),
          jpa.broker.stored(Shop.TOPIC).stream()
              .map(sent -> new String(sent.body(), UTF_8))
              .toList());
      assertEquals(List.of("later"), scheduled(context));
    });
  }

  @Test
  void aNestedRollbackUndoesOnlyItsOwnChanges() {
    shop.run(context -> {
      TransactionTemplate nested =
          new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
      nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
      commit(
          context,
          outbox -> {
            outbox.schedule(message("kept"), FUTURE);
            nested.executeWithoutResult(status -> {
              assertTrue(outbox.cancel("kept"));
              outbox.schedule(message("undone"), FUTURE);
              status.setRollbackOnly();
            });
          });
      assertEquals(List.of("kept"), scheduled(context));
    });
  }

  /** The rollback stands for a deadlock whose exception is caught. */
  @Test
  void aTransactionThatLostItsCancellationIsNotCommitted() {
    shop.run(context -> {
      commit(context, outbox -> outbox.schedule(message("m"), FUTURE));
      Consumer<TransactionalOutbox> work =
          outbox -> {
            assertTrue(outbox.cancel("m"));
            context.getBean(JdbcTemplate.class).execute("rollback");
            context.getBean(Trades.class).store("one");
          };
      assertThrows(DataAccessException.class, () -> commit(context, work));
      assertEquals(0, context.getBean(Trades.class).count());
    });
  }

  @Test
  void aRefusedMessageFailsTheCommitAlsoIfThatIsCaught() {
    shop.run(context -> {
      Consumer<TransactionalOutbox> work =
          outbox -> {
            context.getBean(Trades.class).store("one");
            assertThrows(
                IllegalArgumentException.class, () -> outbox.schedule(message("m"), Instant.MAX));
          };
      assertThrows(DataAccessException.class, () -> commit(context, work));
      assertEquals(0, context.getBean(Trades.class).count());
    });
  }

  @Test
  void withoutThePropertyTheErrorNamesIt() {
    new Shop(false)
        .run(context -> {
          Exception refused =
              assertThrows(
                  IllegalStateException.class,
                  () -> commit(context, outbox -> outbox.schedule(message("m"), FUTURE)));
          assertTrue(refused.toString().contains(SCHEDULING), refused::toString);
        });
  }
}
