// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Unprocessable;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A service that a listener calls gets its isolation level, although it joins the inbox. */
final class JoinedIsolationIT {
  private static final String DEAD = "beans.dead";
  private static final String LISTENER = "${listener-group}";

  static class Stock {
    private final JdbcTemplate jdbc;
    private final List<String> levels = new CopyOnWriteArrayList<>();

    Stock(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Transactional(isolation = Isolation.SERIALIZABLE)
    public void count() {
      noteLevel();
    }

    @Transactional(isolation = Isolation.SERIALIZABLE, propagation = Propagation.REQUIRES_NEW)
    public void countApart() {}

    public void noteLevel() {
      levels.add(jdbc.queryForObject("show transaction_isolation", String.class));
    }

    public List<String> levels() {
      return levels;
    }
  }

  record Calling(Stock stock) {
    @BowlineListener(topic = Shop.TOPIC, group = LISTENER, deadLetters = DEAD, inbox = true)
    void sell(String order) {
      stock.count();
    }
  }

  record Catching(Stock stock) {
    @BowlineListener(topic = Shop.TOPIC, group = LISTENER, deadLetters = DEAD, inbox = true)
    void sell(String order) {
      try {
        stock.count();
      } catch (RuntimeException _) {
        // the sale goes on without its count
      }
    }
  }

  record GivingUp(Stock stock) {
    @BowlineListener(topic = Shop.TOPIC, group = LISTENER, deadLetters = DEAD, inbox = true)
    void sell(String order) {
      try {
        stock.count();
      } catch (RuntimeException failure) {
        throw new Unprocessable("not counted", failure);
      }
    }
  }

  static class WithOwnLevel {
    private final Stock stock;

    WithOwnLevel(Stock stock) {
      this.stock = stock;
    }

    @Transactional(isolation = Isolation.READ_COMMITTED)
    @BowlineListener(topic = Shop.TOPIC, group = LISTENER, deadLetters = DEAD, inbox = true)
    public void sell(String order) {
      stock.count();
    }
  }

  record NotJoining(Stock stock) {
    @BowlineListener(topic = Shop.TOPIC, group = LISTENER, deadLetters = DEAD, inbox = true)
    void sell(String order) {
      stock.countApart();
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              stock.count();
            }
          });
    }
  }

  private static void assertTwoSalesRunAt(String level, Class<?> listener) {
    String group = "stock-" + UUID.randomUUID();
    Shop shop =
        new Shop(true)
            .with(Stock.class)
            .with(listener)
            .property("listener-group", group)
            .property("spring.datasource.url", Servers.postgres().address())
            .property("spring.jpa.hibernate.ddl-auto", "none")
            .property("bowline.create-tables", "always")
            .property("bowline.outbox.name", "false")
            .property("bowline.topics[0].groups", group)
            .property("bowline.topics[0].dead-letters", DEAD)
            .property("bowline.listener.fatal", "java.lang.RuntimeException");
    shop.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      sender.send(Shop.TOPIC, "anna", "first").join();
      sender.send(Shop.TOPIC, "anna", "second").join();
      Patience.until("both are sold", () -> shop.broker.unaccepted(Shop.TOPIC, group) == 0);
      assertEquals(List.of(level, level), context.getBean(Stock.class).levels());
      assertEquals(List.of(), shop.broker.stored(DEAD));
    });
  }

  @ParameterizedTest
  @ValueSource(classes = {Calling.class, Catching.class, GivingUp.class})
  void theInboxRepeatsItsTransactionAtTheLevelOfTheService(Class<?> listener) {
    assertTwoSalesRunAt("serializable", listener);
  }

  @Test
  void theLevelOfTheListenerIsObeyed() {
    assertTwoSalesRunAt("read committed", WithOwnLevel.class);
  }

  @Test
  void aServiceOutsideTheTransactionLeavesItsLevel() {
    assertTwoSalesRunAt("read committed", NotJoining.class);
  }
}
