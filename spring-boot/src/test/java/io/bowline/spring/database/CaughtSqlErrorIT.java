// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.Shop;
import io.bowline.spring.Shop.Trades;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Services that catch an SQL error, which no connection of Bowline sees, and return. */
@ParameterizedClass(name = "{0}, JPA: {1}")
@MethodSource("cases")
final class CaughtSqlErrorIT {
  private final String database;
  private final boolean jpa;
  private final Shop shop;
  private final String name = "caught-" + UUID.randomUUID();

  static Stream<Arguments> cases() {
    return Stream.of(
        Arguments.of("PostgreSQL", false),
        Arguments.of("PostgreSQL", true),
        Arguments.of("MariaDB", false),
        Arguments.of("H2", false));
  }

  CaughtSqlErrorIT(String database, boolean jpa) {
    this.database = database;
    this.jpa = jpa;
    shop =
        new Shop(jpa)
            .property("spring.datasource.url", address())
            .property("spring.datasource.hikari.minimum-idle", "1")
            .property("bowline.create-tables", "always")
            .property("bowline.outbox.name", name)
            .property("bowline.topics[0].dead-letters", "dead");
  }

  private String address() {
    return switch (database) {
      case "PostgreSQL" -> Servers.postgres().address();
      case "MariaDB" -> Servers.mariaDb().address();
      default -> "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1";
    };
  }

  @AfterEach
  void dropTrades() {
    if (!database.equals("H2")) {
      new JdbcTemplate(new DriverManagerDataSource(address())).execute("drop table trade");
    }
  }

  private boolean aborts() {
    return database.equals("PostgreSQL");
  }

  private static void catchDuplicateKey(JdbcTemplate jdbc) {
    assertThrows(
        DuplicateKeyException.class, () -> jdbc.update("insert into trade values ('x'), ('x')"));
  }

  private static void assertRefused(Executable commit) {
    String said = assertThrows(Exception.class, commit).toString();
    assertTrue(said.contains("savepoint") && said.contains("on conflict"), said);
  }

  /** A listener that takes a duplicate key for "known already". */
  static class Billing {
    private final JdbcTemplate jdbc;

    Billing(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", deadLetters = "dead", inbox = true)
    void bill(String order) {
      jdbc.update("insert into trade values (?)", order);
      catchDuplicateKey(jdbc);
    }
  }

  static class OneAttempt implements ConsumerCustomizer {
    @Override
    public void customize(ConsumerBuilder consumer, BowlineListener listener) {
      consumer.retry(Retry.attempts(1));
    }
  }

  @Test
  void aListenersMessageIsAppliedOrDeadLettered() {
    shop.with(Billing.class).with(OneAttempt.class);
    shop.run(context -> {
      try (ReliableProducer producer = context.getBean(Bowline.class).producer("test").open()) {
        producer.send(Message.to(Shop.TOPIC).text("one")).join();
      }
      Patience.until(
          "the message is acknowledged", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
      assertEquals(aborts() ? 0 : 1, context.getBean(Trades.class).count());
      assertEquals(aborts() ? 1 : 0, shop.broker.stored("dead").size());
    });
  }

  /** What the tests use of a running service. */
  private final class Service {
    final ApplicationContext context;
    final JdbcTemplate jdbc;
    final Trades trades;
    final TransactionalOutbox outbox;

    Service(ApplicationContext context) {
      this.context = context;
      jdbc = context.getBean(JdbcTemplate.class);
      trades = context.getBean(Trades.class);
      outbox = context.getBean(TransactionalOutbox.class);
    }

    void handle(String id, Runnable handler) throws Exception {
      try (JdbcInbox inbox =
          JdbcInbox.in(context.getBean(DataSource.class), name)
              .transactions(context.getBean(ManagedTransactions.class))
              .purgeByHand()
              .open()) {
        Received message =
            Received.of(new Origin(Shop.TOPIC, 0, "0", id), "user-7", Map.of(), new byte[0]);
        inbox.handler((_, _) -> handler.run()).handle(message);
      }
    }

    void transaction(int propagation, Runnable work) {
      TransactionTemplate template =
          new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
      template.setPropagationBehavior(propagation);
      template.executeWithoutResult(_ -> work.run());
    }

    void transaction(Runnable work) {
      transaction(TransactionDefinition.PROPAGATION_REQUIRED, work);
    }

    void inTransaction(Runnable work) throws Exception {
      context
          .getBean(JdbcOutbox.class)
          .inTransaction(_ -> {
            work.run();
            return true;
          });
    }

    void buy(String id) {
      jdbc.update("insert into trade values (?)", id);
      outbox.append(Message.to(Shop.TOPIC).key("user-7").id(id).text("100"));
    }

    /** The other databases end a transaction at a deadlock, and begin the next one. */
    void loseTransaction() {
      if (aborts()) {
        catchDuplicateKey(jdbc);
      } else {
        jdbc.execute("rollback");
        jdbc.update("insert into trade values ('after the rollback')");
      }
    }

    void assertBought(String... ids) {
      JdbcOutbox stored = context.getBean(JdbcOutbox.class);
      Patience.until("all is sent", () -> stored.pending().rows() == 0, stored::pending);
      assertEquals(
          List.of(ids),
          shop.broker.stored(Shop.TOPIC).stream().map(sent -> sent.messageId()).toList());
      assertEquals(ids.length, trades.count());
    }
  }

  private interface Scenario {
    void with(Service service) throws Exception;
  }

  private void run(Scenario scenario) {
    shop.run(context -> {
      try {
        scenario.with(new Service(context));
      } catch (Exception failure) {
        throw new AssertionError(failure);
      }
    });
  }

  @Test
  void anInboxCommitsNothingOfALostTransaction() {
    run(service -> {
      assertRefused(() -> service.handle("m", service::loseTransaction));
      assertRefused(() -> service.handle("m", () -> beforeCommit(service::loseTransaction)));
      assertRefused(() -> service.handle("m", () -> service.jdbc.execute("rollback")));
      if (jpa) {
        assertRefused(() -> service.handle("m", () -> catchInHibernate(service)));
      }
      AtomicInteger calls = new AtomicInteger();
      for (int delivery = 0; delivery < 2; delivery++) {
        service.handle("m", () -> service.buy("call " + calls.incrementAndGet()));
      }
      service.assertBought("call 1");
    });
  }

  private static void beforeCommit(Runnable listener) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            listener.run();
          }
        });
  }

  /** Hibernate does not see this failure, so it does not mark the transaction. */
  private static void catchInHibernate(Service service) {
    service.trades.store("pending in the session");
    SharedEntityManagerCreator.createSharedEntityManager(
            service.context.getBean(EntityManagerFactory.class))
        .unwrap(Session.class)
        .doWork(connection ->
            assertThrows(
                SQLException.class,
                () -> connection.prepareStatement("insert into trade values (null)").execute()));
  }

  @Test
  void aLostTransactionThatAppendedDoesNotSeemCommitted() {
    run(service -> {
      Runnable losing =
          () -> {
            service.buy("lost");
            service.loseTransaction();
          };
      assertRefused(() -> service.transaction(losing));
      assertRefused(() -> service.inTransaction(losing));
      assertRefused(() -> service.inTransaction(service::loseTransaction));
      service.inTransaction(() -> service.buy("next"));
      service.assertBought("next");
    });
  }

  @Test
  void aChangeIsNotCommittedIfItsAppendFailed() {
    shop.property("bowline.outbox.immediate-appends", String.valueOf(!jpa));
    run(service -> {
      Runnable careless =
          () -> {
            service.jdbc.update("insert into trade values ('unannounced')");
            service.jdbc.update(
                "update bowline_key_sequence set last_number = ? where key_name = ?",
                Long.MAX_VALUE,
                name);
            Message overflowing = Message.to(Shop.TOPIC).key(name).text("100");
            if (jpa) {
              service.outbox.append(overflowing); // its number is drawn at the commit
            } else {
              assertThrows(DataAccessException.class, () -> service.outbox.append(overflowing));
            }
          };
      service.transaction(
          () -> service.outbox.append(Message.to(Shop.TOPIC).key(name).text("100")));
      assertThrows(DataAccessException.class, () -> service.transaction(careless));
      assertEquals(0, service.trades.count());
    });
  }

  @Test
  void appendsAndFailuresCanBeRolledBackToSavepoints() {
    run(service -> {
      service.transaction(() -> withSavepointBySql(service, "in a transaction"));
      service.inTransaction(() -> withSavepointBySql(service, "in inTransaction"));
      service.handle("m", () -> withSavepointBySql(service, "in an inbox"));
      service.assertBought("in a transaction", "in inTransaction", "in an inbox");
    });
  }

  private static void withSavepointBySql(Service service, String id) {
    service.jdbc.execute("savepoint mine");
    service.buy("undone");
    catchDuplicateKey(service.jdbc);
    service.jdbc.execute("rollback to savepoint mine");
    service.buy(id);
  }

  /** JPA has no nested transactions. */
  @Test
  void nestedTransactionsKeepWorking() {
    run(service -> {
      if (jpa) {
        return;
      }
      int nested = TransactionDefinition.PROPAGATION_NESTED;
      Runnable failing =
          () -> {
            service.buy("undone");
            service.buy("undone");
          };
      service.transaction(() -> {
        assertThrows(DuplicateKeyException.class, () -> service.transaction(nested, failing));
        service.transaction(nested, () -> service.buy("kept"));
        assertThrows(DuplicateKeyException.class, () -> service.transaction(nested, failing));
      });
      service.assertBought("kept");
    });
  }
}
