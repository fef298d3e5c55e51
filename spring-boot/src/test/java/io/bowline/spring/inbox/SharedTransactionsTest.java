// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.HandlerInterceptor;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Where {@code messages-per-transaction} shares nothing, and where it fails the start. */
final class SharedTransactionsTest {
  private static final String PROPERTY = "bowline.listener.messages-per-transaction";

  private final Shop shop = new Shop(false).property(PROPERTY, "16");

  static class Single extends Billing.Noting {
    private final JdbcTemplate jdbc;

    Single(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void deduct(String id) {
      jdbc.update("insert into trade values (?)", id);
      String product = jdbc.execute((Connection on) -> on.getMetaData().getDatabaseProductName());
      String query = "H2".equals(product) ? "select transaction_id()" : "select txid_current()";
      seen().add(jdbc.queryForList(query, String.class));
    }
  }

  /** Lets three messages wait, handles them, and returns the id of the transaction of each. */
  static List<Object> handleBacklog(Shop shop) {
    List<Object> transactions = new ArrayList<>();
    shop.with(Single.class).property("bowline.listener.auto-startup", "false");
    shop.run(context -> {
      for (String id : List.of("a", "b", "c")) {
        context.getBean(BowlineSender.class).send(Message.to(Shop.TOPIC).key("k").text(id)).join();
      }
      context.getBean(ListenerRegistry.class).start("beans");
      Patience.until("all are settled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
      assertEquals(3, context.getBean(Shop.Trades.class).count());
      transactions.addAll(context.getBean(Single.class).seen());
    });
    return transactions;
  }

  /** Failed batches would end in single messages too. */
  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void eachMessageHasATransactionOfItsOwnOnH2(CapturedOutput log) {
    assertThat(handleBacklog(shop)).hasSize(3).doesNotHaveDuplicates();
    assertThat(log.getAll()).contains("H2 cannot protect").doesNotContain("in smaller batches");
  }

  private void assertRefused(String reason) {
    assertThatThrownBy(() -> shop.run(_ -> {}))
        .rootCause()
        .hasMessageContainingAll("messages-per-transaction", reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1001"})
  void aNumberOutOfRangeIsRefused(String number) {
    shop.with(Single.class).property("bowline.listeners.beans.messages-per-transaction", number);
    assertRefused("from 1 to 1000");
  }

  @Test
  void aListenerWithoutAnInboxIsRefused() {
    shop.with(Single.class).property("bowline.listeners.beans.inbox", "false");
    assertRefused("it has no inbox");
  }

  static class OfLists {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void deduct(List<String> ids) {}
  }

  @Test
  void aListenerOfListsIsRefused() {
    shop.with(OfLists.class);
    assertRefused("it takes a List");
  }

  @Test
  void aRateLimitIsRefused() {
    shop.with(Single.class).property("bowline.listener.rate-limit", "10");
    assertRefused("its rate limit");
  }

  static class Tenants implements HandlerInterceptor {
    @Override
    public void intercept(Invocation call) throws Exception {
      call.proceed();
    }
  }

  @Test
  void anInterceptorOfTheApplicationIsRefused() {
    shop.with(Single.class).with(Tenants.class);
    assertRefused(Tenants.class.getName());
  }

  static class Dedupe {
    @Bean
    ConsumerCustomizer claims(DataSource database) {
      return (builder, _) -> builder.dedupe(JdbcDedupeStore.in(database));
    }
  }

  @Test
  void aDedupeStoreIsRefused() {
    shop.with(Single.class).with(Dedupe.class);
    assertRefused("its dedupe store");
  }

  static class OwnTransactions {
    @Bean
    ManagedTransactions transactions() {
      return (_, _) -> {};
    }
  }

  @Test
  void transactionsOfTheApplicationAreRefused() {
    shop.with(Single.class).with(OwnTransactions.class);
    assertRefused("ManagedTransactions");
  }
}
