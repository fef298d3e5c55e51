// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring still reports a transaction as active while it calls those who wait for its end. */
@ParameterizedClass(name = "JPA: {0}")
@ValueSource(booleans = {false, true})
final class AppendAfterCommitTest {
  private final Shop shop;
  private final List<String> answers = new ArrayList<>();

  AppendAfterCommitTest(boolean jpa) {
    shop = new Shop(jpa);
  }

  private static Message message(String id) {
    return Message.to(Shop.TOPIC).key("user-7").id(id).text("100");
  }

  private static String append(ApplicationContext context, String id) {
    return context.getBean(TransactionalOutbox.class).append(message(id));
  }

  private static TransactionTemplate transaction(ApplicationContext context) {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  private void note(Callable<?> call) {
    try {
      answers.add(String.valueOf(call.call()));
    } catch (Exception refused) {
      answers.add(refused.toString());
    }
  }

  /** Runs a step after a commit, after its completion, and after that of a rollback. */
  private static void afterEachEnd(ApplicationContext context, Runnable step) {
    TransactionSynchronization callbacks =
        new TransactionSynchronization() {
          @Override
          public int getOrder() {
            return HIGHEST_PRECEDENCE;
          }

          @Override
          public void afterCommit() {
            step.run();
          }

          @Override
          public void afterCompletion(int status) {
            step.run();
          }
        };
    for (boolean commits : List.of(true, false)) {
      transaction(context)
          .executeWithoutResult(status -> {
            TransactionSynchronizationManager.registerSynchronization(callbacks);
            if (!commits) {
              status.setRollbackOnly();
            }
          });
    }
  }

  private void assertSent(ApplicationContext context, String... ids) {
    JdbcOutbox outbox = context.getBean(JdbcOutbox.class);
    Patience.until("all is sent", () -> outbox.pending().rows() == 0, outbox::pending);
    assertEquals(
        List.of(ids), shop.broker.stored(Shop.TOPIC).stream().map(Outgoing::messageId).toList());
  }

  @Test
  void afterTheEndOfItsTransactionAnAppendIsCommittedAtOnce() {
    shop.run(context -> {
      afterEachEnd(
          context,
          () -> {
            note(() -> append(context, "direct-" + answers.size()));
            note(() ->
                transaction(context).execute(_ -> append(context, "joined-" + answers.size())));
          });
      String[] ids = {"direct-0", "joined-1", "direct-2", "joined-3", "direct-4", "joined-5"};
      assertEquals(List.of(ids), answers);
      assertSent(context, ids);
    });
  }

  @Test
  void otherWorkOfAnOutboxIsRefusedAfterTheEnd() {
    shop.run(context -> {
      JdbcOutbox plain = context.getBean(JdbcOutbox.class);
      afterEachEnd(
          context, () -> note(() -> plain.inTransaction(in -> plain.append(in, message("plain")))));
      assertEquals(3, answers.size());
      answers.forEach(one -> assertTrue(one.contains("BEFORE_COMMIT"), answers::toString));
      transaction(context).executeWithoutResult(_ -> append(context, "next"));
      assertSent(context, "next");
    });
  }

  @Test
  void aMessageAfterTheCommitIsSentOnlyIfItsChangeIsStored() {
    shop.run(context -> {
      Shop.Trades trades = context.getBean(Shop.Trades.class);
      TransactionSynchronization callback =
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              trades.store("1");
              note(() -> append(context, "late"));
            }
          };
      transaction(context)
          .executeWithoutResult(
              _ -> TransactionSynchronizationManager.registerSynchronization(callback));
      assertEquals(1, answers.size());
      assertSent(context, trades.count() == 0 ? new String[0] : new String[] {"late"});
    });
  }

  @Test
  void aNewTransactionAfterTheEndMayAppend() {
    shop.run(context -> {
      TransactionTemplate fresh = transaction(context);
      fresh.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      afterEachEnd(
          context,
          () -> {
            note(() -> fresh.execute(_ -> append(context, "new-" + answers.size())));
            note(() -> append(context, "late-" + answers.size()));
          });
      assertSent(context, "new-0", "late-1", "new-2", "late-3", "new-4", "late-5");
    });
  }

  @Test
  void aMessageAppendedBeforeTheCommitIsSent() {
    shop.run(context -> {
      TransactionTemplate fresh = transaction(context);
      fresh.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      TransactionSynchronization callback =
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              fresh.executeWithoutResult(_ -> append(context, "inner"));
              append(context, "outer");
            }
          };
      transaction(context)
          .executeWithoutResult(
              _ -> TransactionSynchronizationManager.registerSynchronization(callback));
      assertSent(context, "inner", "outer");
    });
  }
}
