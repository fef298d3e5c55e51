// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static io.bowline.spring.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.spring.AppendingService.ParcelStored;
import io.bowline.spring.JpaServiceIT.Parcel;
import io.bowline.spring.JpaServiceIT.Stock;
import io.bowline.testkit.Patience;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** When an append locks its key, and what other transaction managers may do to its connection. */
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

  private static PlatformTransactionManager jpaManager(AppendingService service, boolean bean) {
    return bean
        ? service.jpaBean
        : new JpaTransactionManager(service.context.getBean(EntityManagerFactory.class));
  }

  @ParameterizedTest(name = "bean: {0}")
  @ValueSource(booleans = {true, false})
  void aJdbcManagerInsideJpaIsRefusedOnlyBetweenAnAppendAndItsCommit(boolean bean) {
    run(
        service -> {
          var jpa = jpaManager(service, bean);
          for (var other : List.of(service.jdbcBean, service.ofLibrary)) {
            Runnable catching =
                () -> {
                  service.persist(1);
                  service.append(KEY, 1);
                  assertThatThrownBy(() -> commit(other, () -> {}))
                      .hasStackTraceContaining(IMMEDIATE);
                };
            assertThatThrownBy(() -> commit(jpa, catching)).hasMessageContaining(IMMEDIATE);
          }
          commit(
              jpa,
              () -> {
                commit(service.ofLibrary, () -> service.insert(2));
                service.append(KEY, 2);
                TransactionSynchronizationManager.registerSynchronization(
                    new TransactionSynchronization() {
                      @Override
                      public void afterCommit() {
                        commit(service.ofLibrary, () -> service.insert(3));
                      }
                    });
              });
          assertEquals(List.of(2L, 3L), service.stored());
          assertEquals(List.of(2L), service.awaitSent());
        });
  }

  @ParameterizedTest(name = "bean: {0}")
  @ValueSource(booleans = {true, false})
  void withImmediateAppendsAJdbcManagerMayCommitButItsRollbackFailsTheTransaction(boolean bean) {
    shop.property(IMMEDIATE, "true");
    run(
        service -> {
          var jpa = jpaManager(service, bean);
          commit(
              jpa,
              () -> {
                service.persist(1);
                service.append(KEY, 1);
                commit(service.ofLibrary, () -> {});
                assertEquals(List.of(1L), service.awaitSent());
              });
          Runnable rollingBack =
              () -> {
                service.persist(2);
                service.append(KEY, 2);
                service.ofLibrary.rollback(service.ofLibrary.getTransaction(null));
              };
          assertThatThrownBy(() -> commit(jpa, rollingBack))
              .hasMessageContaining("rolled back the connection");
          assertEquals(List.of(1L), service.stored());
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  record AppendingBean(TransactionalOutbox outbox) {}

  /** The event would otherwise lock its key after the row, and the append before it. */
  @Test
  void withoutJpaAServiceThatAlsoAppendsLocksTheKeysOfItsEventsAtOnce() {
    shop.with(AppendingBean.class);
    run(
        service ->
            commit(
                service.jdbcBean,
                () -> {
                  service.publish(KEY, 1);
                  assertEquals(
                      List.of(1L),
                      service.jdbc.queryForList(
                          "select last_number from bowline_key_sequence", Long.class));
                }));
  }

  @Test
  void aDeadlockOfEventsNamesThePropertyThatPreventsIt() {
    shop.with(AppendingBean.class);
    run(
        service ->
            assertThatThrownBy(() -> sendInOppositeOrders(service))
                .hasMessageContaining(IMMEDIATE + "=false"));
  }

  @Test
  void withoutImmediateAppendsEventsAndAppendsOfJdbcDoNotDeadlock() {
    shop.with(AppendingBean.class).property(IMMEDIATE, "false");
    run(
        service -> {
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
  void aJdbcManagerInsideJpaMayAppendOnlyIfAllEntitiesAreWritten() {
    run(
        service -> {
          Runnable order =
              () -> {
                service.persist(1);
                service.append(KEY, 1);
              };
          Runnable appendFirst =
              () -> {
                service.append(KEY, 1);
                service.persist(1);
              };
          Runnable inLastCallback =
              () ->
                  TransactionSynchronizationManager.registerSynchronization(
                      new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                          order.run();
                        }
                      });
          for (var jdbc : List.of(service.jdbcBean, service.ofLibrary)) {
            for (Runnable inner : List.of(order, appendFirst, inLastCallback)) {
              Runnable catching = () -> assertThatThrownBy(() -> commit(jdbc, inner));
              assertThatThrownBy(() -> commit(service.jpaBean, catching))
                  .hasMessageContaining("unwritten changes");
            }
          }
          Runnable flushedOrder =
              () -> {
                service.persist(2);
                service.entities.flush();
                service.append(KEY, 2);
              };
          commit(service.jpaBean, () -> commit(service.ofLibrary, flushedOrder));
          assertEquals(List.of(2L), service.stored());
          assertEquals(List.of(2L), service.awaitSent());
        });
  }

  @Test
  void anEntityIsNotWrittenAgainAfterAJdbcManagerRolledBackItsMessage() {
    run(
        service -> {
          service.insert(1);
          Runnable catching =
              () -> {
                Parcel parcel = service.entities.find(Parcel.class, 1L);
                var inner = service.ofLibrary.getTransaction(null);
                parcel.street = "announced";
                service.entities.flush();
                service.append(KEY, 1);
                service.ofLibrary.rollback(inner);
                parcel.street += " and changed";
                assertThatThrownBy(() -> commit(service.ofLibrary, service.entities::flush));
              };
          assertThatThrownBy(() -> commit(service.jpaBean, catching))
              .hasMessageContaining("rolled back the connection");
          assertEquals("", service.jdbc.queryForObject("select street from parcel", String.class));
        });
  }

  @Test
  void withoutImmediateAppendsAJdbcOutboxLocksItsKeyAtTheCommitToo() {
    shop.property(IMMEDIATE, "false");
    run(
        service -> {
          commit(
              service.jdbcBean,
              () -> {
                service.appendDirectly(KEY, 2);
                appendMeanwhile(service, 1);
              });
          assertEquals(List.of(1L, 2L), service.awaitSent());
        });
  }

  /** Replaces the starter's outbox. */
  static class OwnOutbox {
    @Bean
    JdbcOutbox outbox(DataSource database) {
      return JdbcOutbox.in(database, "trades").keySequences("shop");
    }
  }

  @ParameterizedTest(name = "own outbox and Hibernate''s manager: {0}")
  @ValueSource(booleans = {false, true})
  void aJdbcManagerMayOnlyCommitADirectAppendWhoseChangesAreWritten(boolean own) {
    if (own) {
      shop.with(OwnOutbox.class);
    }
    run(
        service -> {
          var jpa = own ? service.createHibernateManager() : service.jpaBean;
          Runnable order =
              () -> {
                service.persist(1);
                service.appendDirectly(KEY, 1);
              };
          Runnable rollBack =
              () -> service.ofLibrary.rollback(service.ofLibrary.getTransaction(null));
          Runnable caughtCommit =
              () -> assertThatThrownBy(() -> commit(service.ofLibrary, () -> {}));

          assertThatThrownBy(() -> commitSteps(jpa, order, caughtCommit))
              .hasMessageContaining("unwritten changes");
          assertThatThrownBy(() -> commitSteps(jpa, order, service.entities::flush, rollBack))
              .hasMessageContaining("and with it the appended messages");
          assertThatThrownBy(() -> commitSteps(jpa, rollBack, order))
              .hasMessageContaining("before an append");
          assertEquals(List.of(), service.stored());

          commitSteps(
              jpa,
              order,
              service.entities::flush,
              () -> commit(service.ofLibrary, () -> {}),
              rollBack);
          assertEquals(List.of(1L), service.stored());
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  private static void commitSteps(PlatformTransactionManager manager, Runnable... steps) {
    commit(manager, () -> List.of(steps).forEach(Runnable::run));
  }

  @Test
  void anAppendOnAnotherConnectionThanThatOfTheEntitiesIsRefused() {
    run(
        service -> {
          Runnable caughtAppend = () -> assertThatThrownBy(() -> service.append(KEY, 1));
          Runnable onSecondConnection =
              () ->
                  commitSteps(
                      service.ofLibrary,
                      () -> service.insert(1),
                      () -> service.persist(3),
                      service.entities::flush,
                      caughtAppend);
          Runnable onFirstConnection =
              () -> commit(service.ofLibrary, () -> assertThatThrownBy(onSecondConnection::run));
          assertThatThrownBy(
                  () -> commit(service.jpaBean, () -> assertThatThrownBy(onFirstConnection::run)))
              .hasMessageContaining("second connection");
          assertEquals(List.of(), service.stored());

          // JPA's own manager suspends the session too.
          var withoutJpa = new TransactionTemplate(service.jpaBean);
          withoutJpa.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
          Runnable append = () -> commit(service.jdbcBean, () -> service.append(KEY, 2));
          commit(service.jpaBean, () -> withoutJpa.executeWithoutResult(status -> append.run()));
          assertEquals(List.of(2L), service.awaitSent());
        });
  }

  @Test
  void anAppendInsideATransactionOfAnotherDatabaseStaysGuardedAfterIt() {
    var other = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    run(
        service -> {
          assertThatThrownBy(
                  () ->
                      commitSteps(
                          service.jpaBean,
                          () -> service.persist(1),
                          () -> commit(other, () -> service.append(KEY, 1)),
                          () -> service.ofLibrary.rollback(service.ofLibrary.getTransaction(null))))
              .hasStackTraceContaining("JpaTransactionManager");
          assertEquals(List.of(), service.stored());
        });
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void withImmediateAppendsAFailureAfterTheCommitOfAJdbcManagerIsLogged(CapturedOutput output) {
    shop.property(IMMEDIATE, "true");
    run(
        service -> {
          var job = new DefaultTransactionDefinition();
          job.setName("job-" + UUID.randomUUID());
          var succeeding = service.jpaBean.getTransaction(job);
          commit(service.ofLibrary, () -> service.append(KEY, 1));
          service.jpaBean.commit(succeeding);
          assertThat(output).doesNotContain(job.getName());

          var failing = service.jpaBean.getTransaction(job);
          service.append(KEY, 2);
          commit(service.ofLibrary, () -> {});
          service.jpaBean.rollback(failing);
          assertThat(output).contains(job.getName() + " failed after a JDBC transaction manager");
        });
  }

  @ParameterizedTest(name = "bean: {0}")
  @ValueSource(booleans = {true, false})
  void afterTheCommitOfJpaAJdbcManagerMayAppendAndRollBack(boolean bean) {
    run(
        service -> {
          TransactionSynchronization followUp =
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  var failing = service.jdbcBean.getTransaction(null);
                  service.append(KEY, 2);
                  service.jdbcBean.rollback(failing);
                  commit(service.jdbcBean, () -> service.append(KEY, 3));
                }
              };
          commit(
              jpaManager(service, bean),
              () -> {
                service.append(KEY, 1);
                TransactionSynchronizationManager.registerSynchronization(followUp);
              });
          assertEquals(List.of(1L, 3L), service.awaitSent());
        });
  }

  /** JPA's session would keep the entity if the JDBC manager had a connection of its own. */
  @ParameterizedTest(name = "immediate: {0}")
  @ValueSource(booleans = {true, false})
  void anEntityFromAFailedBlockOfAJdbcManagerIsNotStoredWithoutItsMessage(boolean immediate) {
    shop.property(IMMEDIATE, String.valueOf(immediate));
    run(
        service -> {
          Runnable failing =
              () -> {
                service.persist(2);
                service.append("other", 2);
                throw new UnsupportedOperationException();
              };
          Runnable catching = () -> assertThatThrownBy(() -> commit(service.ofLibrary, failing));
          assertThatThrownBy(() -> commit(service.jpaBean, catching))
              .hasMessageContaining("JpaTransactionManager");
          assertThatThrownBy(
                  () -> commitSteps(service.jpaBean, () -> service.append(KEY, 1), catching))
              .hasMessageContaining("JpaTransactionManager");
          assertEquals(List.of(), service.stored());
          assertEquals(List.of(), service.awaitSent());
        });
  }

  @Test
  void anEarlierRollbackFailsAnAppendOnlyIfItWasOnTheSameConnection() {
    run(
        service -> {
          var separate =
              new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
          Consumer<PlatformTransactionManager> placeOrder =
              inner ->
                  commit(
                      service.jpaBean,
                      () -> {
                        service.insert(1);
                        inner.rollback(inner.getTransaction(separate));
                        service.append(KEY, 1);
                      });
          for (var jdbc : List.of(service.jdbcBean, service.ofLibrary)) {
            assertThatThrownBy(() -> placeOrder.accept(jdbc))
                .hasMessageContaining("rolled back the connection");
          }
          placeOrder.accept(service.jpaBean);
          assertEquals(List.of(1L), service.stored());
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  @Test
  void aTransactionWithoutAppendsIsLeftToItsManagers() {
    run(
        service -> {
          commit(
              service.jpaBean,
              () -> {
                service.ofLibrary.rollback(service.ofLibrary.getTransaction(null));
                service.persist(1);
              });
          Runnable doomed =
              () -> {
                service.insert(2);
                service.jpaBean.rollback(service.jpaBean.getTransaction(null));
                commit(service.ofLibrary, () -> {});
              };
          assertThatThrownBy(() -> commit(service.jpaBean, doomed))
              .hasMessageContaining("rollback-only");
          assertEquals(List.of(1L), service.stored());
        });
  }

  @Test
  void jobsEntityCallbacksAndPublishedEventsLockNoKeyBeforeTheCommit() {
    run(
        service -> {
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
  void anExplicitAppendWithoutJpaLocksAtOnceAndAWaitingCommitTimesOut() {
    shop.property("bowline.outbox.lock-timeout", "3s");
    run(
        service -> {
          commit(
              service.jdbcBean,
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
    run(
        service -> {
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
            CompletableFuture.runAsync(
                    () ->
                        Patience.until(
                            "it waits", () -> !service.jdbc.queryForList(waiting).isEmpty()))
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
  void aCommittedMarkThatTheRelayTakesFromASlowTransactionIsSentOnce() {
    assumeFalse(postgres, "it refuses the commit");
    // Only MariaDB runs the part in the comment.
    shop.property(
        "spring.datasource.hikari.connection-init-sql",
        "set @unused = 0 /*M!101108 , innodb_snapshot_isolation = on */");
    run(
        service -> {
          commit(
              service.jpaBean,
              () -> {
                service.append(KEY, 1);
                service.jdbc.execute("start transaction with consistent snapshot"); // commits
                commit(
                    service.jpaBean,
                    () -> service.jdbc.update("update bowline_outbox set appended_at = 1"));
                assertEquals(List.of(1L), service.awaitSent());
                service.append(KEY, 2);
              });
          assertEquals(List.of(1L, 2L), service.awaitSent());
        });
  }

  @Test
  void aSerializableCommitDoesNotWaitForTheMarksOfOthers() {
    assumeFalse(postgres, "its marks are no rows");
    run(
        service -> {
          var serializable = new TransactionTemplate(service.jdbcBean);
          serializable.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
          var published = new CompletableFuture<Boolean>();
          var overtaken = new CompletableFuture<Boolean>();
          Runnable slow =
              () -> {
                service.publish(KEY, 3);
                published.complete(true);
                overtaken.join();
              };
          try {
            var other =
                serializable.execute(
                    status -> {
                      service.publish(KEY, 1);
                      service.publish(KEY, 2);
                      // Releases the locks of the count for max-pending, and keeps the marks from
                      // the relay.
                      service.jdbc.update(
                          "update bowline_outbox set appended_at = 2 * appended_at");
                      service.jdbc.execute("commit");
                      var started = startCommit(service.jdbcBean, slow);
                      CompletableFuture.anyOf(published, started).join();
                      return started;
                    });
            overtaken.complete(true);
            Objects.requireNonNull(other).join();
          } finally {
            overtaken.complete(false);
          }
          assertEquals(List.of(1L, 2L, 3L), service.awaitSent());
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
    run(
        service -> {
          commit(service.jpaBean, () -> service.outbox.append("arrivals", KEY, "x"));
          Patience.until("it is handled", () -> !service.stored().isEmpty());
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  @Test
  void anEventInATransactionOfAnotherDatabaseIsRefused() {
    var other = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    run(
        service -> {
          for (var own : List.of(service.jpaBean, service.jdbcBean)) {
            commit(
                own,
                () -> {
                  assertThatThrownBy(() -> commit(other, () -> service.publish(KEY, 1)))
                      .hasMessageContaining("not one of the database of outbox");
                  commit(service.ofLibrary, () -> service.publish(KEY, 2));
                });
          }
          assertEquals(List.of(2L, 2L), service.awaitSent());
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
    run(
        service ->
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
  void appendsBeyondTheLimitOfMemoryKeepTheirOrderAcrossASavepoint() {
    byte[] mebibyte = new byte[1 << 20];
    run(
        service -> {
          commit(
              service.jpaBean,
              () -> {
                service.append(KEY, 1);
                service.jdbc.execute("savepoint large");
                for (int count = 0; count < 33; count++) {
                  service.outbox.append(Shop.TOPIC, KEY, mebibyte);
                }
                assertEquals(
                    34,
                    service.jdbc.queryForObject(
                        "select last_number from bowline_key_sequence", Long.class));
                service.jdbc.execute("rollback to savepoint large");
                service.append(KEY, 2);
                service.append(KEY, 3);
              });
          assertEquals(List.of(1L, 2L, 3L), service.awaitSent());
        });
  }
}
