// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.spring.Shop;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Nothing that a transaction does later makes its commit forget that a message is missing. */
final class CommitChecksTest {
  private static void run(Consumer<AppendingService> test) {
    AppendingService.run(AppendingService.shopOn("H2"), test);
  }

  private static void storeWithRefusedMessage(AppendingService service, long id) {
    service.insert(id);
    assertThrows(
        IllegalArgumentException.class, () -> service.outbox.append(Shop.TOPIC, "\uD83D", ""));
  }

  private static void rollBackNested(AppendingService service, Runnable work) {
    TransactionTemplate nested = new TransactionTemplate(service.jdbcBean);
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    nested.executeWithoutResult(status -> {
      work.run();
      status.setRollbackOnly();
    });
  }

  private static void assertCommitFails(AppendingService service, Runnable work) {
    assertThatThrownBy(() -> commit(service.jdbcBean, work))
        .hasMessageContaining("the exception was caught");
    assertEquals(List.of(), service.stored());
    assertEquals(List.of(), service.awaitSent());
  }

  @Test
  void aLaterAppendDoesNotClearACaughtRefusal() {
    run(service ->
        assertCommitFails(
            service,
            () -> {
              storeWithRefusedMessage(service, 1);
              service.append("anna", 2);
            }));
  }

  @Test
  void aNestedRollbackUndoesOnlyItsOwnRefusals() {
    run(service -> {
      assertCommitFails(
          service,
          () -> {
            storeWithRefusedMessage(service, 1);
            rollBackNested(service, () -> {});
          });
      commit(
          service.jdbcBean,
          () -> {
            service.insert(2);
            rollBackNested(service, () -> storeWithRefusedMessage(service, 3));
          });
      assertEquals(List.of(2L), service.stored());
    });
  }
}
