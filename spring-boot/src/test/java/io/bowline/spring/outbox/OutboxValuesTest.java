// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.ValueCodecs;
import io.bowline.spring.configuration.WiringTest;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What the outbox of a service stores with a message: value, type, trace and number. */
final class OutboxValuesTest {
  private final Shop shop = new Shop(false).with(Beans.class);

  record Deduction(int beans) {}

  static class Beans extends Noting {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void on(Received message) {
      seen().add(message.type().orElse("none") + " " + message.text());
    }
  }

  private static List<Object> append(
      ApplicationContext context, int messages, Consumer<TransactionalOutbox> work) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(_ -> work.accept(context.getBean(TransactionalOutbox.class)));
    List<Object> seen = context.getBean(Beans.class).seen();
    Patience.until("all arrive", () -> seen.size() == messages, () -> seen);
    return seen;
  }

  private static List<Map<String, Object>> sequences(ApplicationContext context) {
    return context.getBean(JdbcTemplate.class).queryForList("select * from bowline_key_sequence");
  }

  @Test
  void valuesAreWrittenWithTheirType() {
    Message message = Message.to(Shop.TOPIC).key("user-7");
    shop.run(context -> {
      List<Object> seen =
          append(
              context,
              4,
              outbox -> {
                outbox.append(Shop.TOPIC, "user-7", new Deduction(1));
                outbox.append(message.type("own"), new Deduction(2));
                outbox.append(message, "3");
                outbox.append(message, "4".getBytes(UTF_8));
              });
      assertEquals(
          List.of("Deduction {\"beans\":1}", "own {\"beans\":2}", "none 3", "none 4"), seen);
      assertEquals(1, sequences(context).size());
    });
  }

  @Test
  void anOutboxOfTheApplicationWritesValuesIfItHasCodecs() {
    shop.run(context -> {
      JdbcOutbox rows = context.getBean(JdbcOutbox.class);
      DataSource database = context.getBean(DataSource.class);
      Deduction value = new Deduction(1);
      Exception refused =
          assertThrows(
              IllegalStateException.class,
              () -> new TransactionalOutbox(rows, database).append(Shop.TOPIC, "k", value));
      assertTrue(refused.toString().contains("ValueCodecs"), refused::toString);
      TransactionalOutbox own =
          new TransactionalOutbox(rows, database, context.getBean(ValueCodecs.class));
      assertEquals(
          List.of("Deduction {\"beans\":1}"),
          append(context, 1, _ -> own.append(Shop.TOPIC, "k", value)));
    });
  }

  @Test
  void appendAndRelayAreObservedInTheRegistryOfTheApplication() {
    shop.with(WiringTest.Telemetry.class)
        .run(context -> {
          append(context, 1, outbox -> outbox.append(Shop.TOPIC, "user-7", "100"));
          List<String> observed = context.getBean(WiringTest.Telemetry.class).observed;
          Patience.until(
              "both are observed",
              () -> observed.containsAll(List.of("bowline.append", "bowline.relay")));
        });
  }

  @Test
  void withoutKeySequencesAKeyHasNoRow() {
    shop.property("bowline.outbox.key-sequences.enabled", "false")
        .run(context -> {
          append(context, 1, outbox -> outbox.append(Shop.TOPIC, "user-7", "100"));
          assertEquals(List.of(), sequences(context));
        });
  }

  @Test
  void theRowOfAnIdleKeyIsDeletedIfItsTopicSaysSo() {
    shop.property("bowline.outbox.key-sequences.forget-after[" + Shop.TOPIC + "]", "20ms")
        .run(context -> {
          append(context, 1, outbox -> outbox.append(Shop.TOPIC, "user-7", "100"));
          Patience.until("it is deleted", () -> sequences(context).isEmpty());
        });
  }

  @Test
  void aValueThatCannotBeWrittenFailsTheCommitAlsoIfThatIsCaught() {
    new Shop(false)
        .run(context -> {
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          Shop.Trades trades = context.getBean(Shop.Trades.class);
          TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
          Runnable buy =
              () -> {
                trades.store("one");
                outbox.append(Shop.TOPIC, null, "without a key");
                assertThrows(
                    IllegalArgumentException.class,
                    () -> outbox.append(Shop.TOPIC, "anna", Message.to("no value")));
              };
          assertThrows(
              DataAccessException.class, () -> transaction.executeWithoutResult(_ -> buy.run()));
          assertEquals(0, trades.count());
        });
  }
}
