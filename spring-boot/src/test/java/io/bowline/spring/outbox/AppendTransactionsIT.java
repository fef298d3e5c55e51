// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.message.Received;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.database.JpaServiceIT.Parcel;
import io.bowline.spring.database.JpaServiceIT.Stock;
import io.bowline.spring.outbox.AppendingService.ParcelStored;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** When an append locks its key, and when it is written. */
@ParameterizedClass(name = "{0}")
@ValueSource(strings = {"PostgreSQL", "MariaDB"})
final class AppendTransactionsIT {
  private static final String IMMEDIATE = "bowline.outbox.immediate-appends";
  private static final String KEY = "anna";

  private final boolean postgres;
  private final Shop shop;

  AppendTransactionsIT(String database) {
    postgres = database.equals("PostgreSQL");
    shop = AppendingService.shopOn(database);
  }

  private void run(Consumer<AppendingService> test) {
    AppendingService.run(shop, test);
  }

  private static CompletableFuture<Void> startCommit(
      PlatformTransactionManager manager, Runnable work) {
    return CompletableFuture.runAsync(
        () -> commit(manager, work), task -> new Thread(task).start());
  }

  /** Fails after the lock timeout if the calling transaction has locked the key. */
  private static void appendMeanwhile(AppendingService service, long id) {
    startCommit(service.jpaBean, () -> service.append(KEY, id)).join();
  }

  record AppendingBean(TransactionalOutbox outbox) {}

  @Test
  void aDeadlockOfImmediateAppendsNamesTheirProperty() {
    shop.property(IMMEDIATE, "true");
    run(service ->
        assertThatThrownBy(() -> sendInOppositeOrders(service))
            .hasMessageContaining(IMMEDIATE + "=true"));
  }

  @Test
  void eventsAndAppendsOfJdbcDoNotDeadlock() {
    shop.with(AppendingBean.class);
    run(service -> {
      sendInOppositeOrders(service);
      assertEquals(4, service.awaitSent().size());
    });
  }

  private static void sendInOppositeOrders(AppendingService service) {
    Phaser bothHaveOneKey = new Phaser(2);
    Runnable publishing =
        () -> {
          service.publish("anna", 1);
          bothHaveOneKey.arriveAndAwaitAdvance();
          service.publish("bert", 2);
        };
    Runnable appending =
        () -> {
          service.append("bert", 3);
          bothHaveOneKey.arriveAndAwaitAdvance();
          service.append("anna", 4);
        };
    CompletableFuture.allOf(
            startCommit(service.jdbcBean, publishing), startCommit(service.jdbcBean, appending))
        .join();
  }

  @Test
  void aJdbcOutboxLocksItsKeyAtTheCommitOfEachKindOfManager() {
    run(service -> {
      for (var manager :
          List.of(service.jdbcBean, service.jpaBean, service.createHibernateManager())) {
        commit(
            manager,
            () -> {
              service.appendDirectly(KEY, 2);
              appendMeanwhile(service, 1);
            });
      }
      assertEquals(List.of(1L, 2L, 1L, 2L, 1L, 2L), service.awaitSent());
    });
  }

  @Test
  void jobsEntityCallbacksAndPublishedEventsLockNoKeyBeforeTheCommit() {
    run(service -> {
      commit(
          service.jpaBean,
          () -> {
            LongStream.rangeClosed(2, 600).forEach(id -> service.append(KEY, id));
            appendMeanwhile(service, 1);
          });
      commit(
          service.jpaBean,
          () ->
              service.persist(1).whenWritten =
                  () -> {
                    service.append(KEY, 602);
                    appendMeanwhile(service, 601);
                  });
      commit(
          service.jdbcBean,
          () -> {
            service.publish(KEY, 604);
            service.append(KEY, 605);
            appendMeanwhile(service, 603);
          });
      assertEquals(LongStream.rangeClosed(1, 605).boxed().toList(), service.awaitSent());
    });
  }

  @Test
  void aManagerThatIsNoBeanLocksAtOnceAndAWaitingCommitTimesOut() {
    shop.property("bowline.outbox.lock-timeout", "3s");
    run(service -> {
      commit(
          service.ofLibrary,
          () -> {
            service.append(KEY, 1);
            Runnable waiting =
                () -> {
                  service.persist(2);
                  service.append(KEY, 2);
                };
            assertThatThrownBy(startCommit(service.jpaBean, waiting)::join)
                .hasCauseInstanceOf(QueryTimeoutException.class);
          });
      assertEquals(List.of(), service.stored());
      assertEquals(List.of(1L), service.awaitSent());
    });
  }

  @Test
  void aForcedIncrementOfAVersionComesBeforeTheLockOfTheKey() {
    String waiting =
        postgres
            ? "select 1 from pg_stat_activity where state = 'active' and query like 'update stock"
                + " %'"
            : "select 1 from information_schema.processlist where info like 'update stock %'";
    run(service -> {
      service.jdbc.update("insert into stock (id, version, reserved) values (1, 0, 0)");
      var holder = service.jdbcBean.getTransaction(null);
      service.jdbc.queryForList("select id from stock for update");
      var incrementing =
          startCommit(
              service.jpaBean,
              () -> {
                service.entities.find(Stock.class, 1L, LockModeType.OPTIMISTIC_FORCE_INCREMENT);
                service.append(KEY, 2);
              });
      try {
        // In a transaction, PostgreSQL would keep showing the same activity.
        CompletableFuture.runAsync(() ->
                Patience.until("it waits", () -> !service.jdbc.queryForList(waiting).isEmpty()))
            .join();
        service.append(KEY, 1);
      } finally {
        service.jdbcBean.commit(holder);
      }
      incrementing.join();
      assertEquals(List.of(1L, 2L), service.awaitSent());
    });
  }

  @Test
  void aCommittedRowThatTheRelayTakesFromASlowTransactionIsSentOnce() {
    useSnapshotIsolation();
    run(service -> {
      commit(
          service.jpaBean,
          () -> {
            service.append(KEY, 1);
            service.jdbc.execute(
                postgres ? "commit" : "start transaction with consistent snapshot");
            commit(
                service.jpaBean,
                () -> service.jdbc.update("update bowline_outbox set appended_at = 1"));
            assertEquals(List.of(1L), service.awaitSent());
            service.append(KEY, 2);
          });
      assertEquals(List.of(1L, 2L), service.awaitSent());
    });
  }

  private void useSnapshotIsolation() {
    if (!postgres) {
      // Only MariaDB runs the part in the comment.
      shop.property(
          "spring.datasource.hikari.connection-init-sql",
          "set @unused = 0 /*M!101108 , innodb_snapshot_isolation = on */");
    }
  }

  @Test
  void serializableTransactionsWithDifferentKeysDoNotConflict() {
    shop.property("spring.datasource.hikari.transaction-isolation", "TRANSACTION_SERIALIZABLE");
    run(service -> {
      commit(service.jdbcBean, () -> service.append(KEY, 1));
      commit(
          service.jdbcBean,
          () -> {
            service.append("bert", 2);
            service.append("bert", 3);
            appendMeanwhile(service, 4);
          });
      assertEquals(4, service.awaitSent().size());
    });
  }

  @Test
  void aRowThatItsCommitCannotReachFailsItAndTheRepetitionLocksAtOnce() {
    assumeTrue(postgres, "only it finds rows by their address");
    run(service -> {
      Runnable changingTheRow =
          () -> {
            service.jdbc.execute("savepoint kept");
            service.append(KEY, 1);
            service.jdbc.update("update bowline_outbox set key_name = key_name");
          };
      assertThatThrownBy(() -> commit(service.jdbcBean, changingTheRow))
          .hasMessageContaining(IMMEDIATE);
      commit(service.jdbcBean, changingTheRow);
      commit(service.jdbcBean, () -> service.append(KEY, 2));
      assertEquals(List.of(1L, 2L), service.awaitSent());
    });
  }

  @Test
  void aRefusedFirstMessageDoesNotMakeLaterOnesLockAtOnce() {
    assumeTrue(postgres, "only it tries the move with a message");
    run(service -> {
      service.jdbc.execute("alter table bowline_outbox add check (key_name <> 'bad')");
      assertThatThrownBy(() -> commit(service.jdbcBean, () -> service.append("bad", 0)))
          .hasMessageContaining("check constraint");
      commit(
          service.jdbcBean,
          () -> {
            service.append(KEY, 2);
            appendMeanwhile(service, 1);
          });
      assertEquals(List.of(1L, 2L), service.awaitSent());
    });
  }

  @Test
  void aLaterAppendDoesNotHideThatTheFirstWasRolledBack() {
    run(service -> {
      Runnable continuing =
          () -> {
            service.append(KEY, 1);
            service.jdbc.execute("rollback");
            service.append(KEY, 2);
          };
      assertThatThrownBy(() -> commit(service.jdbcBean, continuing))
          .hasMessageContaining("Committing messages");
      assertEquals(List.of(), service.awaitSent());
    });
  }

  @Test
  void anAppendStartsNoSnapshot() {
    assumeFalse(postgres, "each of its statements does");
    assumeFalse(
        Servers.mariaDb().address().startsWith("jdbc:mysql"),
        "there, the first check of the tables does");
    useSnapshotIsolation();
    run(service ->
        commit(
            service.jdbcBean,
            () -> {
              service.append(KEY, 1);
              startCommit(service.jdbcBean, () -> service.insert(2)).join();
              assertEquals(List.of(2L), service.stored());
            }));
  }

  @Test
  void theTimeoutOfATransactionEndsItsWaitForAKeyAndRefusesALateAppend() {
    run(service -> {
      DataSource database = service.context.getBean(DataSource.class);
      LongConsumer setTimeLeft =
          millis ->
              ((ConnectionHolder)
                      Objects.requireNonNull(
                          TransactionSynchronizationManager.getResource(database)))
                  .setTimeoutInMillis(millis);
      commit(
          service.ofLibrary,
          () -> {
            service.append(KEY, 1);
            Runnable waiting =
                () -> {
                  service.append(KEY, 2);
                  setTimeLeft.accept(1);
                };
            assertThatThrownBy(startCommit(service.jdbcBean, waiting)::join)
                .hasMessageContaining("within 1 s (timeout of the transaction)");
          });
      // After a TransactionException of a callback, Spring would store the parcel.
      TransactionSynchronization lateAppend =
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              service.insert(3);
              setTimeLeft.accept(-1);
              service.append(KEY, 3);
            }
          };
      assertThatThrownBy(() ->
              commit(
                  service.jdbcBean,
                  () -> TransactionSynchronizationManager.registerSynchronization(lateAppend)))
          .isInstanceOf(QueryTimeoutException.class);
      assertEquals(List.of(), service.stored());
      assertEquals(List.of(1L), service.awaitSent());
    });
  }

  @Test
  void anInboxKeepsALevelOfThePoolThatPreventsLostUpdates() {
    useSnapshotIsolation();
    shop.property("spring.datasource.hikari.transaction-isolation", "TRANSACTION_REPEATABLE_READ");
    run(service -> {
      assumeTrue(
          postgres
              || !service
                  .jdbc
                  .queryForList("show variables like 'innodb_snapshot_isolation'")
                  .isEmpty(),
          "this level loses updates on MySQL");
      service.jdbc.update("insert into stock (id, version, reserved) values (1, 0, 0)");
      DataSource database = service.context.getBean(DataSource.class);
      reserveBesideOtherTransaction(service, JdbcInbox.in(database, "plain"));
      reserveBesideOtherTransaction(
          service,
          JdbcInbox.in(database, "managed")
              .transactions(SpringTransactions.ofInbox(service.jpaBean, database)));
      assertEquals(4, service.jdbc.queryForObject("select reserved from stock", Long.class));
    });
  }

  private static void reserveBesideOtherTransaction(
      AppendingService service, JdbcInboxBuilder builder) {
    AtomicInteger calls = new AtomicInteger();
    InboxHandler readAndWrite =
        (_, connection) -> {
          var jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
          Long reserved = jdbc.queryForObject("select reserved + 1 from stock", Long.class);
          if (calls.incrementAndGet() == 1) {
            startCommit(
                    service.jdbcBean,
                    () -> service.jdbc.update("update stock set reserved = reserved + 1"))
                .join();
          }
          jdbc.update("update stock set reserved = ?", reserved);
        };
    Received order =
        Received.of(new Received.Origin(Shop.TOPIC, 0, "0", "order"), KEY, Map.of(), new byte[0]);
    try (JdbcInbox inbox = builder.purgeByHand().open()) {
      assertDoesNotThrow(() -> inbox.handler(readAndWrite).handle(order));
    }
  }

  @Test
  void aSessionThatOutlivesItsTransactionNumbersEachMessageOnce() {
    run(service -> {
      var factory = service.context.getBean(EntityManagerFactory.class);
      try (EntityManager openInView = factory.createEntityManager()) {
        TransactionSynchronizationManager.bindResource(
            factory, new EntityManagerHolder(openInView));
        Runnable undone =
            () -> {
              service.append(KEY, 0);
              service.jdbc.execute("rollback");
            };
        assertThatThrownBy(() -> commit(service.jpaBean, undone))
            .hasMessageContaining("Committing messages");
        commit(service.jpaBean, () -> service.append(KEY, 1));
        commit(service.jpaBean, () -> service.append(KEY, 2));
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
      }
      assertEquals(List.of(1L, 2L), service.awaitSent());
    });
  }

  /** Stores an entity that every flush writes again. */
  static class Forwarder {
    private final EntityManager entities;
    private final ApplicationEventPublisher events;

    Forwarder(EntityManagerFactory factory, ApplicationEventPublisher events) {
      this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
      this.events = events;
    }

    @BowlineListener(topic = "arrivals", group = "depot", inbox = true)
    void forward(String text) {
      Parcel parcel = new Parcel();
      parcel.whenWritten =
          () -> {
            parcel.street += text;
            events.publishEvent(new ParcelStored(KEY, 1));
          };
      entities.persist(parcel);
    }
  }

  @Test
  void anInboxAddsNoFlushToThatOfTheCommit() {
    shop.with(Forwarder.class)
        .property("bowline.topics[1].name", "arrivals")
        .property("bowline.topics[1].groups", "depot");
    run(service -> {
      commit(service.jpaBean, () -> service.outbox.append("arrivals", KEY, "x"));
      Patience.until("it is handled", () -> !service.stored().isEmpty());
      assertEquals(List.of(1L), service.awaitSent());
    });
  }

  @Test
  void anEventInATransactionOfAnotherDatabaseIsRefused() {
    var other = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    run(service -> {
      for (var own : List.of(service.jpaBean, service.jdbcBean, service.createHibernateManager())) {
        commit(
            own,
            () -> {
              assertThatThrownBy(() -> commit(other, () -> service.publish(KEY, 1)))
                  .hasMessageContaining("not one of the database of outbox");
              commit(service.ofLibrary, () -> service.publish(KEY, 2));
            });
      }
      assertEquals(List.of(2L, 2L, 2L), service.awaitSent());
    });
  }

  /** Reads and publishes while it is created. */
  static class FirstData {
    FirstData(
        PlatformTransactionManager manager, JdbcTemplate jdbc, ApplicationEventPublisher events) {
      commit(
          manager,
          () -> {
            jdbc.queryForList("select id from parcel");
            events.publishEvent(new ParcelStored(KEY, 1));
          });
    }
  }

  @Test
  void aBeanCanPublishDuringTheFirstStart() {
    shop.with(FirstData.class);
    run(service -> assertEquals(List.of(1L), service.awaitSent()));
  }

  /** A migration that Spring Boot does not know of. */
  static class OwnMigration {
    final List<String> found;

    OwnMigration(JdbcTemplate jdbc) {
      found =
          jdbc.queryForList(
              "select tablename from pg_tables where schemaname = current_schema and tablename like"
                  + " 'bowline%'",
              String.class);
    }
  }

  @Test
  void onPostgresqlABeanCanMigrateBeforeTheTablesAreCreated() {
    assumeTrue(postgres, "MariaDB needs the tables first");
    shop.with(OwnMigration.class);
    run(service -> assertEquals(List.of(), service.context.getBean(OwnMigration.class).found));
  }

  /** Spring asks each callback for its order whenever they are listed. */
  @Test
  void furtherAppendsDoNotListTheCallbacksOfTheTransaction() {
    assumeTrue(postgres, "it does not depend on the database");
    AtomicInteger asked = new AtomicInteger();
    run(service ->
        commit(
            service.jdbcBean,
            () -> {
              service.publish(KEY, 1);
              TransactionSynchronizationManager.registerSynchronization(
                  new TransactionSynchronization() {
                    @Override
                    public int getOrder() {
                      asked.incrementAndGet();
                      return 0;
                    }
                  });
              service.publish(KEY, 2);
              assertEquals(0, asked.get());
            }));
  }

  @Test
  void largeAppendsKeepTheirOrderAcrossASavepoint() {
    byte[] mebibyte = new byte[1 << 20];
    run(service -> {
      commit(
          service.jpaBean,
          () -> {
            service.append(KEY, 1);
            service.jdbc.execute("savepoint large");
            for (int count = 0; count < 8; count++) {
              service.outbox.append(Shop.TOPIC, KEY, mebibyte);
            }
            service.jdbc.execute("rollback to savepoint large");
            service.append(KEY, 2);
            service.append(KEY, 3);
          });
      assertEquals(List.of(1L, 2L, 3L), service.awaitSent());
    });
  }
}
