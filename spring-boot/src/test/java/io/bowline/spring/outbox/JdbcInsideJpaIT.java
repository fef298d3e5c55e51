// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.database.JpaServiceIT.Parcel;
import io.bowline.testkit.Patience;
import jakarta.persistence.EntityManagerFactory;
import jakarta.transaction.Synchronization;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What a JDBC transaction manager may do to the connection of a JPA transaction. */
@ParameterizedClass(name = "{0}")
@ValueSource(strings = {"PostgreSQL", "MariaDB"})
final class JdbcInsideJpaIT {
  private static final String IMMEDIATE = "bowline.outbox.immediate-appends";
  private static final String KEY = "anna";

  private final boolean postgres;
  private final Shop shop;

  JdbcInsideJpaIT(String database) {
    postgres = database.equals("PostgreSQL");
    shop = AppendingService.shopOn(database);
  }

  private void run(Consumer<AppendingService> test) {
    AppendingService.run(shop, test);
  }

  private void fail() {
    throw new UnsupportedOperationException("The application fails");
  }

  private static void rollBackAfter(PlatformTransactionManager manager, Runnable work) {
    var transaction = manager.getTransaction(null);
    work.run();
    manager.rollback(transaction);
  }

  @ParameterizedTest(name = "immediate: {0}")
  @ValueSource(booleans = {true, false})
  void afterAnAppendItCommitsOrFailsWithTheJpaTransaction(boolean immediate) {
    shop.property(IMMEDIATE, String.valueOf(immediate)).with(OwnOutbox.class);
    run(service -> {
      AtomicLong id = new AtomicLong();
      List<LongConsumer> appends =
          List.of(next -> service.append(KEY, next), next -> service.appendDirectly(KEY, next));
      for (var jpa :
          List.of(service.jpaBean, jpaManager(service, false), service.createHibernateManager())) {
        for (var jdbc : List.of(service.jdbcBean, service.ofLibrary)) {
          for (LongConsumer append : appends) {
            Runnable order = () -> append.accept(service.persist(id.incrementAndGet()).id);
            Runnable innerOrder = () -> commit(jdbc, order);
            Runnable lockOrUnlock = () -> commit(jdbc, () -> {});

            assertThatThrownBy(() -> commitSteps(jpa, order, innerOrder, lockOrUnlock, this::fail))
                .isInstanceOf(UnsupportedOperationException.class);
            assertThatThrownBy(() ->
                    commitSteps(jpa, order, () -> rollBackAfter(jdbc, service.entities::flush)))
                .hasMessageContaining("JpaTransactionManager");
            commitSteps(jpa, order, innerOrder, lockOrUnlock, order);
          }
        }
      }
      assertThat(service.stored()).hasSize(id.intValue() / 2).isEqualTo(service.awaitSent());
    });
  }

  /** As ShedLock does, whose first insert fails if an earlier process has left the lock's row. */
  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void aJobRunsBetweenALockAndItsReleaseAndALostReleaseIsLogged(CapturedOutput output) {
    run(service -> {
      var job = new TransactionTemplate(service.jpaBean);
      job.setName("job-" + UUID.randomUUID());
      LongConsumer work =
          id -> {
            rollBackAfter(service.ofLibrary, () -> {});
            commit(service.ofLibrary, () -> service.insert(id));
            service.persist(id + 1);
            service.append(KEY, id + 1);
            commit(
                service.ofLibrary,
                () -> service.jdbc.update("delete from parcel where id = ?", id));
          };
      job.executeWithoutResult(_ -> work.accept(10));
      assertThat(output)
          .containsOnlyOnce("has to join JPA transaction " + job.getName())
          .doesNotContain(job.getName() + " failed");

      job.executeWithoutResult(status -> {
        work.accept(20);
        status.setRollbackOnly();
      });
      assertThat(output).contains(job.getName() + " failed, and with it the work");
      assertEquals(List.of(11L, 20L), service.stored());
      assertEquals(List.of(11L), service.awaitSent());
    });
  }

  @Test
  void itsOwnAppendMakesItJoinOnlyIfEntitiesHaveChanges() {
    run(service -> {
      for (var jpa : List.of(service.jpaBean, service.createHibernateManager())) {
        Runnable withEntity =
            () ->
                commitSteps(
                    service.ofLibrary, () -> service.append(KEY, 1), () -> service.persist(1));
        assertThatThrownBy(() -> commitSteps(jpa, withEntity, this::fail))
            .isInstanceOf(UnsupportedOperationException.class);
      }
      Runnable bySql =
          () -> {
            service.insert(2);
            service.append(KEY, 2);
          };
      assertThatThrownBy(() ->
              commitSteps(
                  service.jpaBean,
                  () -> assertThatThrownBy(() -> commitSteps(service.ofLibrary, bySql, this::fail)),
                  () -> commit(service.ofLibrary, bySql),
                  this::fail))
          .isInstanceOf(UnsupportedOperationException.class);
      Runnable read = () -> service.entities.find(Parcel.class, 2L);
      Runnable record =
          () ->
              commitSteps(service.ofLibrary, () -> service.insert(3), () -> service.append(KEY, 3));
      assertThatThrownBy(() -> commitSteps(service.jpaBean, read, record, this::fail))
          .isInstanceOf(UnsupportedOperationException.class);

      assertEquals(List.of(2L, 3L), service.stored());
      assertEquals(List.of(2L, 3L), service.awaitSent());
    });
  }

  @Test
  void theCommitOfJpaFailsIfTheAppendOfAJoinedTransactionIsUndone() {
    run(service -> {
      Runnable order = () -> service.append(KEY, service.persist(1).id);
      var nested = new TransactionTemplate(service.ofLibrary);
      nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
      Runnable undone =
          () ->
              nested.executeWithoutResult(status -> {
                order.run();
                status.setRollbackOnly();
              });
      if (!postgres) { // the rollback stands for a deadlock that is caught
        assertThatThrownBy(() ->
                commitSteps(
                    service.jpaBean,
                    () -> commit(service.ofLibrary, order),
                    () -> service.jdbc.execute("rollback")))
            .hasMessageContaining("Committing messages");
      }
      assertThatThrownBy(() -> commit(service.jpaBean, () -> commit(service.ofLibrary, undone)))
          .hasMessageContaining("JpaTransactionManager");
      assertEquals(List.of(), service.stored());
    });
  }

  @Test
  void theCallbacksOfAJoinedTransactionWaitForTheEndOfJpa() {
    run(service -> {
      List<String> seen = new ArrayList<>();
      TransactionSynchronization callback =
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              commit(service.jpaBean, () -> seen.add("stored " + service.stored()));
            }

            @Override
            public void afterCompletion(int status) {
              seen.add(status == STATUS_COMMITTED ? "committed" : "rolled back");
            }
          };
      var serializable = new TransactionTemplate(service.jdbcBean);
      serializable.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
      Runnable work =
          () -> {
            service.append(KEY, 1);
            serializable.executeWithoutResult(_ -> {
              service.insert(1);
              TransactionSynchronizationManager.registerSynchronization(callback);
            });
          };
      Runnable doomSession =
          () -> ((Session) service.entities.getDelegate()).getTransaction().setRollbackOnly();

      assertThatThrownBy(() -> commitSteps(service.jpaBean, doomSession, work, this::fail))
          .isInstanceOf(UnsupportedOperationException.class);
      commit(service.jpaBean, work);

      assertEquals(List.of("rolled back", "stored [1]", "committed"), seen);
    });
  }

  @Test
  void joinedAppendsLockTheirKeyAtTheCommitAndKeepTheirOrderThroughAProxy() {
    shop.property("bowline.outbox.scheduling", "true");
    run(service -> {
      JdbcOutbox outbox = service.context.getBean(JdbcOutbox.class);
      Message third = Message.to(Shop.TOPIC).key(KEY).text("3");
      ConnectionCallback<String> appendThroughProxy = proxy -> outbox.append(proxy, third);
      commitSteps(
          service.jpaBean,
          () -> service.persist(1),
          () ->
              commitSteps(
                  service.jdbcBean,
                  () -> service.append(KEY, 2),
                  () ->
                      service.outbox.schedule(
                          Message.to(Shop.TOPIC).id("reminder"), Instant.EPOCH)),
          () -> commit(service.jpaBean, () -> service.append(KEY, 1)),
          () -> commit(service.ofLibrary, () -> service.jdbc.execute(appendThroughProxy)),
          () -> service.outbox.cancel("reminder"));

      assertEquals(List.of(1L, 2L, 3L), service.awaitSent());
    });
  }

  @Test
  void inHibernatesCallbackAfterTheCommitItCommitsOnItsOwn() {
    shop.property("spring.datasource.hikari.auto-commit", "false");
    run(service -> {
      AtomicLong id = new AtomicLong();
      Synchronization callback =
          new Synchronization() {
            @Override
            public void beforeCompletion() {}

            @Override
            public void afterCompletion(int status) {
              commit(service.ofLibrary, () -> service.insert(id.incrementAndGet()));
            }
          };
      for (var jpa : List.of(service.jpaBean, service.createHibernateManager())) {
        commitSteps(
            jpa,
            () -> service.append(KEY, 1),
            () ->
                ((Session) service.entities.getDelegate())
                    .getTransaction()
                    .registerSynchronization(callback));
      }
      assertEquals(List.of(1L, 2L), service.stored());
    });
  }

  /** Runs what the test sets. */
  static class Depot {
    volatile Runnable work = () -> {};

    @BowlineListener(topic = "arrivals", group = "depot", inbox = true)
    void receive(String text) {
      work.run();
    }
  }

  @Test
  void itCannotCommitTheInboxRecordOfAListenerThatFailsAfterwards() {
    shop.with(Depot.class)
        .property("bowline.topics[1].name", "arrivals")
        .property("bowline.topics[1].groups", "depot");
    run(service -> {
      AtomicInteger calls = new AtomicInteger();
      service.context.getBean(Depot.class).work =
          () -> {
            commit(service.ofLibrary, () -> {});
            service.append(KEY, service.persist(1).id);
            if (calls.incrementAndGet() == 1) {
              fail();
            }
            commit(service.jdbcBean, () -> service.insert(2));
          };
      commit(service.jpaBean, () -> service.outbox.append("arrivals", KEY, "x"));

      Patience.until("it is handled", () -> !service.stored().isEmpty());
      assertEquals(List.of(1L, 2L), service.stored());
      assertEquals(List.of(1L), service.awaitSent());
    });
  }

  @Test
  void anEntityIsNotWrittenAgainAfterAJdbcManagerRolledBackItsMessage() {
    run(service -> {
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
            commit(service.ofLibrary, service.entities::flush);
          };
      assertThatThrownBy(() -> commit(service.jpaBean, catching))
          .hasMessageContaining("rolled back the connection");
      assertEquals("", service.jdbc.queryForObject("select street from parcel", String.class));
    });
  }

  @Test
  void anAppendOnAnotherConnectionThanThatOfTheEntitiesIsRefused() {
    run(service -> {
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
      assertThatThrownBy(() -> commit(service.jpaBean, onFirstConnection))
          .hasMessageContaining("second connection");
      assertEquals(List.of(), service.stored());

      // JPA's own manager suspends the session too.
      var withoutJpa = new TransactionTemplate(service.jpaBean);
      withoutJpa.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
      Runnable append = () -> commit(service.jdbcBean, () -> service.append(KEY, 2));
      commit(service.jpaBean, () -> withoutJpa.executeWithoutResult(_ -> append.run()));
      assertEquals(List.of(2L), service.awaitSent());
    });
  }

  @Test
  void anAppendInsideATransactionOfAnotherDatabaseStaysGuardedAfterIt() {
    var other = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    run(service -> {
      assertThatThrownBy(() ->
              commitSteps(
                  service.jpaBean,
                  () -> service.persist(1),
                  () -> commit(other, () -> service.append(KEY, 1)),
                  () -> rollBackAfter(service.ofLibrary, service.entities::flush)))
          .hasStackTraceContaining("JpaTransactionManager");
      assertEquals(List.of(), service.stored());
    });
  }

  @ParameterizedTest(name = "bean: {0}")
  @ValueSource(booleans = {true, false})
  void afterTheCommitOfJpaAJdbcManagerMayAppendAndRollBack(boolean bean) {
    run(service -> {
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
    run(service -> {
      Runnable failing =
          () -> {
            service.persist(2);
            service.append("other", 2);
            throw new UnsupportedOperationException();
          };
      Runnable catching = () -> assertThatThrownBy(() -> commit(service.ofLibrary, failing));
      assertThatThrownBy(() -> commit(service.jpaBean, catching))
          .hasMessageContaining("JpaTransactionManager");
      assertThatThrownBy(() -> commitSteps(service.jpaBean, () -> service.append(KEY, 1), catching))
          .hasMessageContaining("JpaTransactionManager");
      assertEquals(List.of(), service.stored());
      assertEquals(List.of(), service.awaitSent());
    });
  }

  @Test
  void itsRollbackUndoesOnlyItsOwnStatementsUnlessJpaHasRunOne() {
    run(service -> {
      Runnable undone = () -> rollBackAfter(service.ofLibrary, () -> service.insert(9));
      Runnable undoneWithEntity = () -> rollBackAfter(service.ofLibrary, service.entities::flush);

      assertThatThrownBy(() ->
              commitSteps(
                  service.jpaBean,
                  () -> service.insert(1),
                  () -> service.persist(2),
                  undoneWithEntity,
                  () -> service.append(KEY, 1)))
          .hasMessageContaining("rolled back the connection");
      commitSteps(
          service.jpaBean, () -> service.insert(1), undone, () -> service.append(KEY, 1), undone);

      assertEquals(List.of(1L), service.stored());
      assertEquals(List.of(1L), service.awaitSent());
    });
  }

  @Test
  void aTransactionWithoutAppendsIsLeftToItsManagers() {
    run(service -> {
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

  /** Replaces the starter's outbox. */
  static class OwnOutbox {
    @Bean
    JdbcOutbox outbox(DataSource database) {
      return JdbcOutbox.in(database, "trades").keySequences("shop");
    }
  }

  private static PlatformTransactionManager jpaManager(AppendingService service, boolean bean) {
    return bean
        ? service.jpaBean
        : new JpaTransactionManager(service.context.getBean(EntityManagerFactory.class));
  }

  private static void commitSteps(PlatformTransactionManager manager, Runnable... steps) {
    commit(manager, () -> List.of(steps).forEach(Runnable::run));
  }
}
